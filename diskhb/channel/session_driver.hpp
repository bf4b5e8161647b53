// SPDX-License-Identifier: BSD-3-Clause
// Handles the sockets and the locking of one channel; its session makes the decisions. Sockets are
// opened, read and closed only on the thread of the channel_host. A thread that has something to
// send writes to the socket itself, which avoids waking the host's thread. It takes frames from the
// session under the lock, and writes them without the lock. Only one thread at a time writes to a
// socket; it also writes the frames that other threads add meanwhile.
#pragma once

#include <condition_variable>
#include <deque>
#include <mutex>

#include "channel/connector.hpp"
#include "channel/frame_buffer.hpp"
#include "channel/frame_writer.hpp"
#include "channel/host.hpp"
#include "channel/session.hpp"

namespace diskhb::channels {

struct connection {
    connection(tcp::socket taken, path on)
        : socket(std::move(taken)), descriptor(socket.native_handle()), which(on) {}
    tcp::socket socket;
    int descriptor;  // the socket's file descriptor
    path which;
    frame_buffer in;   // used only on the host's thread
    frame_writer out;  // used only by the thread that has set is_writing
    // Guarded by session_driver::lock_; is_open changes on the host's thread only.
    bool is_open = true;
    bool is_writing = false;   // a thread is writing; when done, it closes the socket if !is_open
    bool write_waits = false;  // waiting until the socket accepts more data
    bool abort = false;        // whether closing resets the connection
};

class session_driver : public std::enable_shared_from_this<session_driver> {
  public:
    session_driver(channel_host::implementation& host, channel_options options);
    // Call once, after construction.
    void start();
    // No callback runs after this returns. Must not be called on the host's thread.
    void stop();

    boost::system::error_code send(std::span<const std::byte> message,
                                   std::chrono::nanoseconds timeout);
    result<std::size_t> receive(std::span<std::byte> buffer, std::chrono::nanoseconds timeout);
    boost::system::error_code flush(std::chrono::nanoseconds timeout);
    channel_statistics statistics() const;

    // -- called on the host's thread
    // Call when the peer has connected and sent its hello. Sends our hello, which the peer must
    // reply to. Returns false if the peer is rejected.
    bool answer(path which, tcp::socket& socket);
    // Call when the peer has replied to our hello. Takes over the socket; returns false if the peer
    // is rejected.
    bool welcome(path which, tcp::socket& socket, const hello& theirs);

  private:
    struct arrived {
        std::vector<std::byte> bytes;
        std::uint64_t of_restarts = 0;
    };
    using locked = std::unique_lock<std::mutex>;

    bool attach(path which, tcp::socket& socket, const hello& theirs);
    void make_connectors();
    // The next four functions require lock_.
    hello our_hello(path which) const;
    void close_connection(path which, bool abort);
    void lose(path which);
    void connect_again(path which);
    void expect_bytes(const std::shared_ptr<connection>& from);
    void on_bytes(const std::shared_ptr<connection>& from, std::size_t got);
    bool take_frames(connection& from, locked& guard);
    void deliver(std::span<const std::byte> message, locked& guard);
    void pump(path which, locked& guard);  // sends frames, on any thread; unlocks while writing
    void expect_room(const std::shared_ptr<connection>& to);
    void on_timer();
    void arm_timer();
    void settle(locked& guard);  // sends pending frames, then runs callbacks without the lock

    channel_host::implementation& host_;  // must outlive our handlers, which run on its thread
    channel_options options_;
    channel_key key_;
    bool connects_ = false;  // we connect to the peer, not the peer to us

    mutable std::mutex lock_;
    session session_;
    std::array<std::shared_ptr<connection>, path_count> connections_;
    std::deque<arrived> inbox_;
    std::condition_variable inbox_changed_;
    std::condition_variable outbox_changed_;
    std::size_t outbox_waiters_ = 0;
    std::uint64_t malformed_ = 0;
    bool is_closed_ = false;

    boost::asio::steady_timer timer_;
    std::array<std::shared_ptr<connector>, path_count> connectors_;
};

}  // namespace diskhb::channels

namespace diskhb {

class channel::implementation : public channels::session_driver {
  public:
    using session_driver::session_driver;
};

}  // namespace diskhb
