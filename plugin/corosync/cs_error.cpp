// SPDX-License-Identifier: BSD-3-Clause
#include "plugin/corosync/cs_error.hpp"

#include <fmt/format.h>

#include <string>

namespace diskhb::corosync {
namespace {

const char* sentence_of(int value) noexcept {
    switch (value) {
        case CS_ERR_LIBRARY:
            return "the connection to Corosync is broken, or Corosync is not running";
        case CS_ERR_VERSION:
            return "Corosync and its library have different versions";
        case CS_ERR_INIT:
            return "the service is not loaded in Corosync";
        case CS_ERR_TIMEOUT:
            return "Corosync did not respond in time";
        case CS_ERR_TRY_AGAIN:
            return "Corosync is not running or is not ready yet";
        case CS_ERR_INVALID_PARAM:
            return "Corosync rejected the name or the value";
        case CS_ERR_NO_MEMORY:
            return "Corosync is out of memory";
        case CS_ERR_BAD_HANDLE:
            return "not connected to Corosync";
        case CS_ERR_BUSY:
            return "Corosync is busy";
        case CS_ERR_ACCESS:
            return "Corosync does not allow this";
        case CS_ERR_NOT_EXIST:
            return "not found in Corosync";
        case CS_ERR_NAME_TOO_LONG:
            return "the name is too long for Corosync";
        case CS_ERR_EXIST:
            return "already exists in Corosync";
        case CS_ERR_NO_SPACE:
            return "not enough space in /dev/shm for the connection to Corosync; remove files "
                   "there, or enlarge it";
        case CS_ERR_INTERRUPT:
            return "a signal interrupted the call";
        case CS_ERR_NO_RESOURCES:
            return "Corosync has no file descriptors or queues left";
        case CS_ERR_MESSAGE_ERROR:
            return "Corosync rejected the message: it belongs to an earlier membership";
        case CS_ERR_SECURITY:
            return "only root and the users listed in /etc/corosync/uidgid.d may do this";
        default:
            return "Corosync reported an error";
    }
}

class category final : public boost::system::error_category {
  public:
    const char* name() const noexcept override { return "corosync"; }
    std::string message(int value) const override {
        return fmt::format("{} ({})", sentence_of(value),
                           ::cs_strerror(static_cast<cs_error_t>(value)));
    }
};

}  // namespace

const boost::system::error_category& cs_category() noexcept {
    static const category instance;
    return instance;
}

}  // namespace diskhb::corosync
