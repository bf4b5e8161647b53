// SPDX-License-Identifier: BSD-3-Clause
#include "plugin/status/group/corosync_client.hpp"

#include <atomic>
#include <boost/asio/executor_work_guard.hpp>
#include <boost/asio/post.hpp>
#include <boost/asio/steady_timer.hpp>
#include <deque>
#include <future>
#include <mutex>
#include <thread>
#include <utility>

#include "base/thread_name.hpp"
#include "plugin/corosync/cfg.hpp"
#include "plugin/corosync/maintenance_group.hpp"
#include "plugin/corosync/quorum.hpp"

namespace diskhb::watch {

namespace asio = boost::asio;

namespace {

constexpr std::chrono::milliseconds connect_again{500};
constexpr std::chrono::milliseconds send_again{2};
constexpr std::chrono::seconds end_timeout{1};
// Minimum interval between two sign_of_life reports. Without this limit, each poll would post one
// report per node.
constexpr std::chrono::milliseconds sign_of_life_interval{250};
constexpr const char* nodelist_prefix = "nodelist.node.";
constexpr const char* token_key = "runtime.config.totem.token";  // cmap_keys(7)

}  // namespace

// The client's thread and its state. The thread shares ownership of this object, so the object
// exists until the thread has exited.
class corosync_client::worker : public std::enable_shared_from_this<worker> {
  public:
    worker(asio::io_context& loop, const options& how, handlers call)
        : loop_(&loop),
          how_(how),
          handlers_(std::move(call)),
          work_(asio::make_work_guard(context_)),
          timer_(context_),
          send_timer_(context_),
          map_(context_, {[this](const std::string& key) { read_config(key); }, lost()}),
          links_(context_, {lost()}),
          quorum_(context_,
                  {[this](bool is_quorate, const corosync::membership_id&, auto members) {
                       pass_on(quorum_report{is_quorate, {members.begin(), members.end()}});
                   },
                   lost()}),
          group_(context_, {[this](const corosync::group_member& from, auto message) {
                                on_message(from, message);
                            },
                            [this](auto members) { on_members(members); }, lost()}) {}

    void start() {
        asio::post(context_, [this] { connect(); });
        std::promise<void> ended;
        ended_ = ended.get_future();
        std::thread([self = shared_from_this(), promise = std::move(ended)]() mutable {
            name_this_thread("dhb-corosync");
            self->context_.run();
            self->close();
            promise.set_value_at_thread_exit();
        }).detach();
    }

    void stop() {
        {
            const std::lock_guard lock(mutex_);
            loop_ = nullptr;
        }
        context_.stop();
        (void)ended_.wait_for(end_timeout);
    }

    bool send(std::vector<std::byte> message) {
        if (waiting_.fetch_add(1) >= unsent_max) {
            --waiting_;
            return false;
        }
        asio::post(context_, [this, message = std::move(message)]() mutable {
            unsent_.push_back(std::move(message));
            if (unsent_.size() == 1) {
                send_unsent();
            }
        });
        return true;
    }

    void set_resting(bool is_resting) {
        if (is_resting_.exchange(is_resting) && !is_resting) {
            asio::post(context_, [this] {
                if (is_polling_) {
                    poll();
                }
            });
        }
    }

  private:
    std::function<void(const corosync::error_code&)> lost() {
        // Post give_up() instead of calling it directly, because give_up() closes the connection
        // that is calling this handler.
        return [this](const corosync::error_code& error) {
            asio::post(context_, [this, error] { give_up(error); });
        };
    }

    void connect() {
        corosync::error_code error = map_.connect();
        for (const char* const prefix : {nodelist_prefix, token_key}) {
            if (!error) {
                error = map_.track(prefix);
            }
        }
        if (!error) {
            error = links_.connect();
        }
        if (!error) {
            error = links_.track();
        }
        if (!error) {
            error = quorum_.connect();
        }
        if (!error) {
            error = quorum_.track();
        }
        if (!error && !how_.group.empty()) {
            error = group_.connect();
        }
        if (!error) {
            is_connected_ = true;
            read_token();
            read_nodes();
            join();
        } else {
            give_up(error);
        }
    }

    void read_config(const std::string& changed_key) {
        if (changed_key == token_key) {
            read_token();
        } else if (changed_key.starts_with(nodelist_prefix)) {
            read_nodes();
        }
    }

    void read_token() {
        if (const auto token_ms = map_.number(token_key); token_ms) {
            pass_on(totem_report{std::chrono::milliseconds(*token_ms)});
        }
    }

    // The nodelist is small and rarely changes: re-read all of it for each changed key.
    void read_nodes() {
        auto nodes = map_.nodes();
        if (!nodes) {
            return;
        }
        node_ids_.clear();
        for (const auto& node : *nodes) {
            node_ids_.push_back(node.node_id);
        }
        post_to_handlers([nodes = std::move(*nodes)](const handlers& to) {
            if (to.on_nodes) {
                to.on_nodes(nodes);
            }
        });
    }

    // Joins the process group. Corosync rejects a join while the membership is changing, so try
    // again.
    void join() {
        if (!is_connected_) {
            return;
        }
        if (!how_.group.empty()) {
            const auto error = group_.join(how_.group);
            if (error == corosync::to_error(CS_ERR_TRY_AGAIN)) {
                after(timer_, send_again, [this] { join(); });
                return;
            }
            if (error) {
                give_up(error);
                return;
            }
        }
        poll();
    }

    void poll() {
        if (!is_connected_) {
            return;
        }
        is_polling_ = true;
        sign_of_life_at_ = std::chrono::steady_clock::now();  // a prompt report is sign enough
        auto report = corosync::read_link_states(links_, node_ids_, [this] { on_sign_of_life(); });
        if (report) {
            // Ask only if it matters, so that the report of a lost network does not wait.
            const auto paths = corosync::paths_of(*report, how_.ring_links);
            if (!std::ranges::all_of(paths, &corosync::node_path::on_ring)) {
                report->in_maintenance = maintenance_.nodes();
            }
            pass_on(std::move(*report));
        } else if (report.error() == corosync::to_error(CS_ERR_TRY_AGAIN)) {
            pass_on(sign_of_life{});
        } else {
            give_up(report.error());
            return;
        }
        const auto rest = std::min(10 * how_.poll_interval, resting_interval_most);
        after(timer_, is_resting_ ? rest : how_.poll_interval, [this] { poll(); });
    }

    void send_unsent() {
        while (!unsent_.empty()) {
            const auto error = group_.send(unsent_.front());
            if (error == corosync::to_error(CS_ERR_TRY_AGAIN)) {
                after(send_timer_, send_again, [this] { send_unsent(); });
                return;
            }
            unsent_.pop_front();
            --waiting_;
        }
    }

    void give_up(const corosync::error_code& error) {
        is_connected_ = is_polling_ = false;
        close();
        waiting_ -= unsent_.size();
        unsent_.clear();
        pass_on(corosync_gone{error});
        after(timer_, connect_again, [this] { connect(); });
    }

    void close() {
        group_.close();
        quorum_.close();
        links_.close();
        map_.close();
    }

    template <class Function>
    static void after(asio::steady_timer& timer, std::chrono::milliseconds time,
                      Function function) {
        timer.expires_after(time);
        timer.async_wait([function = std::move(function)](const corosync::error_code& error) {
            if (!error) {
                function();
            }
        });
    }

    template <class Function>
    void post_to_handlers(Function function) {
        const std::lock_guard lock(mutex_);
        if (loop_ != nullptr) {
            asio::post(*loop_, [weak = weak_from_this(), function = std::move(function)] {
                // The corosync_client is destroyed on this same thread, so it remains valid while
                // this function runs.
                const auto self = weak.lock();
                if (self && self->is_wanted()) {
                    function(self->handlers_);
                }
            });
        }
    }
    bool is_wanted() {
        const std::lock_guard lock(mutex_);
        return loop_ != nullptr;
    }

    // Any response from Corosync shows that it is alive, even CS_ERR_TRY_AGAIN.
    void on_sign_of_life() {
        const auto now = std::chrono::steady_clock::now();
        if (now - sign_of_life_at_ >= sign_of_life_interval) {
            sign_of_life_at_ = now;
            pass_on(sign_of_life{});
        }
    }

    void pass_on(interconnect_input input) {
        post_to_handlers([input = std::move(input)](const handlers& to) {
            if (to.on_input) {
                to.on_input(input);
            }
        });
    }

    void on_members(std::span<const corosync::group_member> members) {
        post_to_handlers([list = std::vector<corosync::group_member>(
                              members.begin(), members.end())](const handlers& to) {
            if (to.on_group) {
                to.on_group(list);
            }
        });
    }

    void on_message(const corosync::group_member& from, std::span<const std::byte> message) {
        on_sign_of_life();
        post_to_handlers([from, bytes = std::vector<std::byte>(message.begin(), message.end()),
                          delivered = std::chrono::steady_clock::now()](const handlers& to) {
            if (to.on_message) {
                to.on_message(from, bytes, delivered);
            }
        });
    }

    std::mutex mutex_;        // protects loop_
    asio::io_context* loop_;  // the caller's loop; null after stop()
    const options how_;
    const handlers handlers_;   // called on the caller's thread only
    asio::io_context context_;  // run by the worker's thread, which owns the members below
    asio::executor_work_guard<asio::io_context::executor_type> work_;
    asio::steady_timer timer_;  // starts the next attempt to connect or join, or the next poll
    asio::steady_timer send_timer_;
    corosync::cmap map_;
    corosync::cfg links_;
    corosync::quorum quorum_;
    corosync::cpg group_;
    corosync::maintenance_group maintenance_;
    bool is_connected_ = false;
    bool is_polling_ = false;
    std::atomic<bool> is_resting_ = false;
    std::vector<std::uint32_t> node_ids_;
    std::chrono::steady_clock::time_point sign_of_life_at_{};
    std::deque<std::vector<std::byte>> unsent_;
    std::atomic<std::size_t> waiting_ = 0;  // messages accepted by send(), but not by Corosync yet
    std::future<void> ended_;               // used on the caller's thread only
};

corosync_client::corosync_client(asio::io_context& loop, const options& how, handlers call)
    : worker_(std::make_shared<worker>(loop, how, std::move(call))) {
    worker_->start();
}

corosync_client::~corosync_client() { worker_->stop(); }

void corosync_client::set_resting(bool is_resting) { worker_->set_resting(is_resting); }

bool corosync_client::send(std::vector<std::byte> message) {
    return worker_->send(std::move(message));
}

}  // namespace diskhb::watch
