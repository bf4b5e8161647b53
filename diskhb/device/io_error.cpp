// SPDX-License-Identifier: BSD-3-Clause
#include "device/io_error.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <iterator>

namespace diskhb::device {
namespace {

struct explanation {
    int error;
    io_cause cause;
    const char* words;  // null: use strerror(3)
    const char* advice;
};

// `words` is the wording from the kernel log (block/blk-core.c, blk_errors), used where strerror(3)
// is misleading.
constexpr explanation explanations[] = {
    {EACCES, io_cause::other, nullptr,
     "no permission to open the device; if it is a diskhb volume, run udevadm trigger DEVICE on "
     "this node to give the group diskhb access"},
    {EBADE, io_cause::reservation, "SCSI reservation conflict",
     "another host holds a SCSI reservation on the device: show it with sg_persist --in "
     "--read-reservation; this node may be fenced, or not yet unfenced; a LUN that no fence device "
     "names avoids that"},
    {ENOSPC, io_cause::no_space, nullptr,
     "the storage behind the device is full: extend the thin pool or the file system"},
    {EDQUOT, io_cause::no_space, nullptr,
     "the storage behind the device is full: extend the thin pool or the file system"},
    {EROFS, io_cause::read_only, nullptr,
     "the device is write-protected: map it read-write on this host"},
    {ENODEV, io_cause::gone, nullptr, "the device was removed from this host"},
    {ENXIO, io_cause::gone, nullptr, "the device was removed from this host"},
    {EREMOTEIO, io_cause::other, "critical target error",
     "the storage rejected the request, possibly because the LUN is write-protected: see the "
     "kernel log"},
    {ENODATA, io_cause::other, "critical medium error",
     "the disk has blocks that cannot be read or written: replace it"},
    {ENOLINK, io_cause::other, "transport error",
     "the path to the storage failed: check the cables, the switches and the output of multipath "
     "-ll"},
};

const explanation* find(const boost::system::error_code& error) noexcept {
    if (error.category() != boost::system::system_category()) {
        return nullptr;
    }
    const auto* const found = std::ranges::find(explanations, error.value(), &explanation::error);
    return found == std::end(explanations) ? nullptr : found;
}

}  // namespace

io_cause cause_of(const boost::system::error_code& error) noexcept {
    if (!error || error.category() != boost::system::system_category()) {
        return io_cause::none;
    }
    const explanation* const known = find(error);
    return known == nullptr ? io_cause::other : known->cause;
}

std::string describe_io_error(const boost::system::error_code& error) {
    if (error == errc::timed_out) {
        return "did not respond in time";
    }
    const explanation* const known = find(error);
    if (known == nullptr) {
        return error.message();
    }
    return fmt::format("{} ({})", known->words == nullptr ? error.message() : known->words,
                       known->advice);
}

}  // namespace diskhb::device
