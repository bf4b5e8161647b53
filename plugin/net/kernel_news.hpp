// SPDX-License-Identifier: BSD-3-Clause
// Tells whether the kernel has announced a change in some groups of rtnetlink. Never blocks, not
// even while netlink stalls. Not thread-safe.
#pragma once

#include <initializer_list>
#include <memory>

struct mnl_socket;

namespace diskhb::net {

class kernel_news {
  public:
    // `groups` are of RTNLGRP_*. Throws setup_error.
    explicit kernel_news(std::initializer_list<unsigned> groups);

    // Since the last call.
    bool has_any() const noexcept;

  private:
    std::unique_ptr<mnl_socket, int (*)(mnl_socket*)> socket_;
};

}  // namespace diskhb::net
