// SPDX-License-Identifier: BSD-3-Clause
// What the wrappers around Corosync's libraries share. Use only on the io_context's thread.
#pragma once

#include <boost/asio/io_context.hpp>
#include <boost/asio/posix/stream_descriptor.hpp>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>

#include "plugin/corosync/cs_error.hpp"
#include "plugin/corosync/held_requests.hpp"

namespace diskhb::corosync {

// Identifies a membership, as in Corosync's libraries.
struct membership_id {
    std::uint32_t node_id = 0;  // id of the membership's representative
    std::uint64_t sequence = 0;
};

// Watches a file descriptor that a library owns. The descriptor becomes readable when there is
// something to dispatch, or when Corosync has exited.
class dispatcher {
  public:
    // Calls the library's dispatch function, which runs the wrapper's callbacks.
    using dispatch_function = std::function<error_code()>;
    // Called once, when the connection has become unusable.
    using loss_handler = std::function<void(const error_code&)>;

    explicit dispatcher(boost::asio::io_context& context) : descriptor_(context) {}
    ~dispatcher() { release(); }
    dispatcher(const dispatcher&) = delete;
    dispatcher& operator=(const dispatcher&) = delete;

    error_code watch(int descriptor, dispatch_function dispatch, loss_handler on_lost);
    // Stops watching without closing the descriptor; must be called before the library closes it.
    // No handler is called afterwards.
    void release();

  private:
    void wait();
    void handle_ready();

    boost::asio::posix::stream_descriptor descriptor_;
    dispatch_function dispatch_;
    loss_handler on_lost_;
    std::shared_ptr<int> alive_;  // reset by release(), so that a pending wait has no effect
};

// The base of the wrappers: owns the handle of one library.
class connection {
  public:
    void close();

  protected:
    // The functions that each library has under a name of its own.
    struct library {
        cs_error_t (*fd_get)(std::uint64_t handle, int* descriptor);
        cs_error_t (*dispatch)(std::uint64_t handle, cs_dispatch_flags_t flags);
        cs_error_t (*finalize)(std::uint64_t handle);
        bool is_read_in_sync = false;  // see held_requests.hpp
    };

    // `on_lost` may be unset.
    connection(boost::asio::io_context& context, library functions,
               dispatcher::loss_handler on_lost)
        : library_(functions), on_lost_(std::move(on_lost)), dispatcher_(context) {}
    ~connection() { close(); }

    // Replaces the handle by the one that `initialize` stores through its first argument.
    error_code open(auto initialize, auto... arguments) {
        close();
        std::uint64_t handle = 0;
        const error_code error = to_error(initialize(&handle, arguments...));
        handle_ = error ? std::nullopt : std::optional(handle);
        return error;
    }
    // Calls a function of the library with the handle. CS_ERR_BAD_HANDLE: there is none.
    error_code call(auto function, auto... arguments) {
        const request_urgency urgency(library_.is_read_in_sync);
        return to_error(handle_ ? function(*handle_, arguments...) : CS_ERR_BAD_HANDLE);
    }
    // The same for a function that stores its answer through its last argument.
    template <class Answer>
    result<Answer> ask(auto function, auto... arguments) {
        Answer answer{};
        const error_code error = call(function, arguments..., &answer);
        return error ? result<Answer>(error) : result<Answer>(answer);
    }
    // Starts running the library's callbacks. A second call only replaces the first one's watch.
    error_code watch();

  private:
    const library library_;
    const dispatcher::loss_handler on_lost_;
    std::optional<std::uint64_t> handle_;
    dispatcher dispatcher_;
};

}  // namespace diskhb::corosync
