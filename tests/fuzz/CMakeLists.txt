# SPDX-License-Identifier: BSD-3-Clause
# Fuzz targets. With clang they are libFuzzer programs:
#   cmake -G Ninja -B build/fuzz -DCMAKE_CXX_COMPILER=clang++ -DCMAKE_C_COMPILER=clang \
#       -DDISKHB_SANITIZE=fuzzer-no-link,address,undefined
#   build/fuzz/tests/fuzz/make_corpus corpus && build/fuzz/tests/fuzz/fuzz_batch corpus/batch
# With other compilers, they are programs that run the corpus files and random edits of them. CTest
# runs the targets with any compiler.
add_executable(make_corpus make_corpus.cpp)
target_link_libraries(make_corpus PRIVATE diskhb_internal)
set(corpus ${CMAKE_CURRENT_BINARY_DIR}/corpus)
add_test(NAME fuzz.make_corpus COMMAND make_corpus ${corpus})
set_tests_properties(fuzz.make_corpus PROPERTIES LABELS fuzz FIXTURES_SETUP fuzz_corpus)

function(add_fuzz_target name)
    add_executable(fuzz_${name} ${name}_fuzz.cpp)
    target_link_libraries(fuzz_${name} PRIVATE diskhb_internal)
    use_headers(diskhb_library_headers fuzz_${name})
    if(CMAKE_CXX_COMPILER_ID STREQUAL Clang)
        target_link_options(fuzz_${name} PRIVATE -fsanitize=fuzzer)
        set(arguments -runs=20000 ${corpus}/${name})
    else()
        target_sources(fuzz_${name} PRIVATE corpus_runner.cpp)
        set(arguments --edits 20000 ${corpus}/${name})
    endif()
    add_test(NAME fuzz.${name} COMMAND fuzz_${name} ${arguments})
    set_tests_properties(fuzz.${name} PROPERTIES ${DISKHB_COMPUTES} LABELS fuzz TIMEOUT 120 FIXTURES_REQUIRED fuzz_corpus)
endfunction()

add_fuzz_target(table_block)
add_fuzz_target(batch)
add_fuzz_target(superblock)
add_fuzz_target(quorum_block)
add_fuzz_target(channel)

# Compares the command-line tool with a decoder that shares no code with it.
find_package(Python3 REQUIRED COMPONENTS Interpreter)
add_test(NAME fuzz.dump_crosscheck
    COMMAND Python3::Interpreter ${CMAKE_CURRENT_SOURCE_DIR}/dump_crosscheck.py
        $<TARGET_FILE:diskhb_command> ${corpus}/volume/image)
set_tests_properties(fuzz.dump_crosscheck PROPERTIES
    ${DISKHB_COMPUTES} LABELS fuzz TIMEOUT 120 FIXTURES_REQUIRED fuzz_corpus)
