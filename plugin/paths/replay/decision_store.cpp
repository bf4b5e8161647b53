// SPDX-License-Identifier: BSD-3-Clause
#include "plugin/paths/replay/decision_store.hpp"

#include <fmt/chrono.h>
#include <spdlog/logger.h>
#include <sys/stat.h>

#include <array>
#include <filesystem>
#include <set>

#include "base/atomic_file.hpp"

namespace diskhb::paths {
namespace {

namespace fs = std::filesystem;

const char* word_for(decision_kind kind) {
    return std::array{"close", "relay"}.at(static_cast<std::size_t>(kind));
}

std::string ending_of(decision_kind kind) { return fmt::format("-{}.decisions", word_for(kind)); }

// Such as 20270104T224433.123Z, so that the names sort by age.
std::string time_stamp() {
    using namespace std::chrono;
    const auto since =
        duration_cast<milliseconds>(std::chrono::system_clock::now().time_since_epoch()).count();
    return fmt::format("{:%Y%m%dT%H%M%S}.{:03}Z", fmt::gmtime(since / 1000), since % 1000);
}

std::error_code make_room(const fs::path& folder, decision_kind kind) {
    std::error_code error;
    std::set<fs::path> files;
    for (fs::directory_iterator each(folder, error), end; !error && each != end;
         each.increment(error)) {
        if (each->path().native().ends_with(ending_of(kind))) {
            files.insert(each->path());
        }
    }
    while (!error && files.size() >= decision_store::files_most) {
        fs::remove(files.extract(files.begin()).value(), error);
    }
    return error;
}

// The node may be fenced next, so the file is on the disk when this returns.
std::error_code write_decision(const fs::path& folder, decision_kind kind, const std::string& name,
                               const std::string& content) {
    const bool is_new = ::mkdir(folder.c_str(), 0700) == 0;
    if (!is_new && errno != EEXIST) {
        return errno_unless(false);
    }
    const auto error = write_atomically(folder / name, content,
                                        {folder / fmt::format("{}.new", word_for(kind)), 0600,
                                         [&](int) { return make_room(folder, kind); }});
    return is_new && !error ? sync_folder(folder.parent_path()) : error;
}

}  // namespace

void decision_store::save(decision_kind kind, time now,
                          const std::function<std::string(const std::string&)>& make) {
    if (waiting_.size() >= waiting_most || !paces_[kind].admits(now)) {
        log_.debug("this decision ({}) is not saved, since it follows too many others",
                   word_for(kind));
        return;
    }
    const std::string stamp = time_stamp();
    waiting_.push_back({kind, stamp + ending_of(kind), make(stamp + " diskhbd " DISKHB_VERSION)});
    step(now);
}

void decision_store::step(time now) {
    if (const auto error = job_.take(); error && *error) {
        complain(error->message());
    } else if (error) {
        has_complained_ = false;
        log_.info("saved the decision and its inputs as {}/{}", folder_, name_);
    } else if (job_.is_running() && now - began_ >= hangs_after) {
        complain(fmt::format("the disk has not answered for {} s", hangs_after.count()));
    }
    if (job_.is_running() || waiting_.empty()) {
        return;
    }
    name_ = waiting_.front().name;
    began_ = now;
    job_.start([folder = folder_, next = std::move(waiting_.front())] {
        return write_decision(folder, next.kind, next.name, next.content);
    });
    waiting_.pop_front();
    if (!job_.is_running()) {
        complain("no thread can be started");
    }
}

void decision_store::complain(const std::string& problem) {
    if (!std::exchange(has_complained_, true)) {
        log_.warn(
            "cannot save a decision in {}: {}; the cluster is not affected, but diskhb report will "
            "lack it; check that folder and its file system",
            folder_, problem);
    }
}

}  // namespace diskhb::paths
