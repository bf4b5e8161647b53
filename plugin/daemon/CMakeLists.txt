# SPDX-License-Identifier: BSD-3-Clause
target_sources(diskhb_daemon PRIVATE control_call.cpp control_reply.cpp control_server.cpp log_level.cpp
    main_loop.cpp maintenance.cpp process.cpp program.cpp startup_wait.cpp)
