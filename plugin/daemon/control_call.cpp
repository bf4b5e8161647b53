// SPDX-License-Identifier: BSD-3-Clause
#include "plugin/daemon/control_call.hpp"

#include <boost/asio/posix/stream_descriptor.hpp>
#include <boost/asio/steady_timer.hpp>
#include <memory>
#include <utility>

#include "control/control_client.hpp"
#include "plugin/daemon/main_loop.hpp"

namespace diskhb::daemon {

namespace asio = boost::asio;

namespace {

// Waits for one reply of a control_client. Pending operations keep the object alive.
class call : public std::enable_shared_from_this<call> {
  public:
    call(asio::io_context& loop, control_listener on_reply)
        : socket_(loop), timer_(loop), on_reply_(std::move(on_reply)) {}
    ~call() { (void)socket_.release(); }  // the client closes it

    void start(const std::string& path, const std::string& request,
               std::chrono::milliseconds timeout) {
        std::string error = "timed out waiting for a reply";
        try {
            client_.emplace(path).send_line(request);
            socket_.assign(client_->fd());
            wait();
        } catch (const control::connection_error& problem) {
            error = problem.reason();
            timeout = {};
        } catch (const boost::system::system_error& problem) {
            error = problem.code().message();
            timeout = {};
        }
        run_after(timer_, timeout, [self = shared_from_this(), error] { self->end({}, error); });
    }

  private:
    void wait() {
        socket_.async_wait(asio::posix::descriptor_base::wait_read,
                           [self = shared_from_this()](const auto&) { self->read(); });
    }
    void read() {
        if (!client_) {
            return;  // it has timed out
        }
        std::optional<std::string> reply;
        try {
            reply = client_->take_line();
        } catch (const control::connection_error& problem) {
            end({}, problem.reason());
            return;
        }
        if (reply) {
            end(*reply, {});
        } else {
            wait();
        }
    }
    void end(const std::string& reply, const std::string& error) {
        timer_.cancel();
        (void)socket_.release();
        client_.reset();
        if (on_reply_) {
            std::exchange(on_reply_, nullptr)(reply, error);
        }
    }

    std::optional<control::control_client> client_;
    asio::posix::stream_descriptor socket_;
    asio::steady_timer timer_;
    control_listener on_reply_;
};

}  // namespace

void control_call(asio::io_context& loop, const std::string& socket_path,
                  const std::string& request, std::chrono::milliseconds timeout,
                  control_listener on_reply) {
    std::make_shared<call>(loop, std::move(on_reply))->start(socket_path, request, timeout);
}

}  // namespace diskhb::daemon
