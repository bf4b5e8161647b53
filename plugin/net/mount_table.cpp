// SPDX-License-Identifier: BSD-3-Clause
#include "plugin/net/mount_table.hpp"

#include <libmount/libmount.h>

#include <memory>

namespace diskhb::net {
namespace {

std::string text_or_empty(const char* text) { return text != nullptr ? text : ""; }

std::string servers_of(libmnt_fs* entry) {
    for (const char* const name : {"addr", "mon_addr"}) {
        char* value = nullptr;
        std::size_t size = 0;
        if (mnt_fs_get_option(entry, name, &value, &size) == 0 && value != nullptr) {
            return {value, size};
        }
    }
    return {};
}

}  // namespace

std::vector<mount_facts> read_mounts(const std::string& table) {
    const std::unique_ptr<libmnt_table, decltype(&mnt_unref_table)> entries(
        mnt_new_table_from_file(table.c_str()), mnt_unref_table);
    const std::unique_ptr<libmnt_iter, decltype(&mnt_free_iter)> place(
        mnt_new_iter(MNT_ITER_FORWARD), mnt_free_iter);
    std::vector<mount_facts> found;
    for (libmnt_fs* each = nullptr; mnt_table_next_fs(entries.get(), place.get(), &each) == 0;) {
        found.push_back(
            {text_or_empty(mnt_fs_get_source(each)), text_or_empty(mnt_fs_get_target(each)),
             text_or_empty(mnt_fs_get_fstype(each)), mnt_fs_get_devno(each), servers_of(each)});
    }
    return found;
}

}  // namespace diskhb::net
