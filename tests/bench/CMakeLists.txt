# SPDX-License-Identifier: BSD-3-Clause
# Programs for tests/bench/run. CTest does not run them: their results neither pass nor fail.
add_executable(diskhb_bench
    copy.cpp idle.cpp latency.cpp main.cpp measuring.cpp naive.cpp ring_pair.cpp throughput.cpp
    tun_relay.cpp)
each_by_itself(naive.cpp throughput.cpp)
target_link_libraries(diskhb_bench PRIVATE
    diskhb_internal CLI11::CLI11 nlohmann_json::nlohmann_json)

add_executable(channel_bench channel_bench.cpp)
target_link_libraries(channel_bench PRIVATE diskhb diskhb_flags CLI11::CLI11
    nlohmann_json::nlohmann_json)

find_package(benchmark REQUIRED)
add_executable(codec_bench codec_bench.cpp)
target_link_libraries(codec_bench PRIVATE diskhb_internal benchmark::benchmark)

use_headers(diskhb_library_headers channel_bench diskhb_bench)
