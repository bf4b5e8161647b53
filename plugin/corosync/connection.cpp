// SPDX-License-Identifier: BSD-3-Clause
#include "plugin/corosync/connection.hpp"

#include <utility>

namespace diskhb::corosync {

error_code dispatcher::watch(int descriptor, dispatch_function dispatch, loss_handler on_lost) {
    release();
    error_code error;
    (void)descriptor_.assign(descriptor, error);
    if (error) {
        return error;
    }
    dispatch_ = std::move(dispatch);
    on_lost_ = std::move(on_lost);
    alive_ = std::make_shared<int>(descriptor);
    wait();
    return {};
}

void dispatcher::release() {
    alive_.reset();
    if (descriptor_.is_open()) {
        descriptor_.release();
    }
}

void dispatcher::wait() {
    descriptor_.async_wait(boost::asio::posix::stream_descriptor::wait_read,
                           [this, alive = std::weak_ptr<int>(alive_)](const error_code& error) {
                               if (!alive.expired() && !error) {
                                   handle_ready();
                               }
                           });
}

void dispatcher::handle_ready() {
    // Work on copies, because the callbacks may release or destroy this object.
    const std::weak_ptr<int> alive = alive_;
    const dispatch_function dispatch = dispatch_;
    const error_code error = dispatch();
    if (alive.expired()) {
        return;
    }
    if (!error || error == to_error(CS_ERR_TRY_AGAIN)) {
        wait();
        return;
    }
    const loss_handler on_lost = std::move(on_lost_);
    release();
    on_lost(error);
}

error_code connection::watch() {
    const auto descriptor = ask<int>(library_.fd_get);
    if (!descriptor) {
        return descriptor.error();
    }
    return dispatcher_.watch(
        *descriptor, [this] { return call(library_.dispatch, CS_DISPATCH_ALL); },
        on_lost_ ? on_lost_ : [](const error_code&) {});
}

void connection::close() {
    dispatcher_.release();
    (void)call(library_.finalize);
    handle_.reset();
}

}  // namespace diskhb::corosync
