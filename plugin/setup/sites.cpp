// SPDX-License-Identifier: BSD-3-Clause
#include "plugin/setup/sites.hpp"

#include <algorithm>

#include "diskhb/error.hpp"

namespace diskhb::cli {
namespace {

void refuse_volumes_if(bool is_wrong, const std::string& text) {
    if (is_wrong) {
        throw setup_error(exit_volume,
                          text +
                              "; correct the options or the mapping, and empty a volume that was "
                              "formatted in the wrong role with blkdiscard -z");
    }
}

}  // namespace

void refuse_misfit(const std::vector<site_view>& views) {
    for (const site_view& view : views) {
        refuse_volumes_if(!view.receive.empty() && view.receive == view.send,
                          "the volumes of " + view.name +
                              " are swapped: --receive is a copy of its own --volume");
        refuse_volumes_if(!view.target.value_or("").empty() && view.target != view.send,
                          "the volumes of " + view.name +
                              " are swapped: --copy-to holds another volume than its --volume");
    }
    for (const site_view& writer : views) {
        if (writer.must_format()) {
            continue;
        }
        if (std::ranges::count(views, writer.send, &site_view::send) == std::ssize(views)) {
            throw setup_error(exit_volume,
                              "all nodes see the same --volume, so there are no two sites; leave "
                              "out --copy-to and --receive");
        }
        for (const site_view& other : views) {
            if (other.send == writer.send) {
                refuse_volumes_if(
                    other.target != writer.target,
                    other.name + " has the --volume of " + writer.name + ", but another --copy-to");
            } else {
                refuse_volumes_if(other.receive != writer.send,
                                  other.name + " sees the --volume of " + writer.name +
                                      " neither as its own, nor as a copy in --receive");
            }
        }
    }
}

std::set<std::uint32_t> site_of(const std::vector<site_view>& views, const std::string& send) {
    refuse_misfit(views);
    std::set<std::uint32_t> site;
    for (const site_view& view : views) {
        refuse_volumes_if(view.must_format(), view.name + " belongs to neither of the two sites");
        if (view.send == send) {
            site.insert(view.node_id);
        }
    }
    return site;
}

}  // namespace diskhb::cli
