# SPDX-License-Identifier: BSD-3-Clause
# Links the library of each folder of plugin/ whole, with only those that it names. So the build fails
# if a folder, or one of its parts, calls into one above it.
file(CONFIGURE OUTPUT nothing.cpp CONTENT "int main() {}\n")
add_library(empty_main OBJECT ${CMAKE_CURRENT_BINARY_DIR}/nothing.cpp)
get_property(folders GLOBAL PROPERTY diskhb_folders)
foreach(folder ${folders})
    add_executable(${folder}_alone $<TARGET_OBJECTS:empty_main>)
    target_link_libraries(${folder}_alone PRIVATE
        -Wl,--whole-archive ${folder} -Wl,--no-whole-archive -Wl,--strip-all)
endforeach()
