// SPDX-License-Identifier: BSD-3-Clause
#include "plugin/sites/setup/sites.hpp"

#include <algorithm>

#include "diskhb/error.hpp"

namespace diskhb::sites {
namespace {

void refuse_volumes_if(bool is_wrong, const std::string& text) {
    if (is_wrong) {
        throw setup_error(exit_volume,
                          text +
                              "; correct the options or the mapping, and empty a volume that was "
                              "formatted in the wrong role with blkdiscard -z");
    }
}

// Whether the site's array was replaced, and the other site still has the copy of the former one.
bool has_lost_original(const site_view& view, const std::vector<site_view>& views) {
    const auto copy = view.target.value_or("");
    return view.send.empty() && !std::ranges::contains(views, copy, &site_view::send) &&
           std::ranges::contains(views, copy, &site_view::receive);
}

void refuse_other_sizes(const std::vector<site_view>& views) {
    for (const site_view& view : views) {
        const site_view& first = views.front();
        if (first.log_bytes != 0 && view.log_bytes != 0 && view.log_bytes != first.log_bytes) {
            throw setup_error(exit_volume, "the --volume of " + view.name +
                                               " has another size than that of " + first.name +
                                               "; give all volumes the same size");
        }
    }
}

}  // namespace

void refuse_misfit(const std::vector<site_view>& views) {
    for (const site_view& view : views) {
        refuse_volumes_if(!view.receive.empty() && view.receive == view.send,
                          "the volumes of " + view.name +
                              " are swapped: --receive is a copy of its own --volume");
        refuse_volumes_if(!view.target.value_or("").empty() && view.target != view.send &&
                              !has_lost_original(view, views),
                          "the volumes of " + view.name +
                              " are swapped: --copy-to holds another volume than its --volume");
    }
    refuse_other_sizes(views);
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

std::set<std::uint32_t> site_by_send_volumes(const std::map<std::uint32_t, std::string>& sends,
                                             const std::string& send, const std::string& receive) {
    std::set<std::uint32_t> site;
    for (const auto& [node_id, theirs] : sends) {
        if (theirs.empty() || (theirs != send && theirs != receive)) {
            return {};
        }
        if (theirs == send) {
            site.insert(node_id);
        }
    }
    return site;
}

}  // namespace diskhb::sites
