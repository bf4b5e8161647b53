# SPDX-License-Identifier: BSD-3-Clause
# For cpack: a static library has no debug symbols, as after dh_strip(1).
execute_process(COMMAND find ${CPACK_TEMPORARY_DIRECTORY} -name *.a -exec ${CPACK_OBJCOPY_EXECUTABLE} --strip-debug {} ";"
    COMMAND_ERROR_IS_FATAL ANY)
