// SPDX-License-Identifier: BSD-3-Clause
#include "plugin/corosync/cs_error.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <string>

namespace diskhb::corosync {
namespace {

constexpr std::pair<cs_error_t, const char*> sentences[] = {
    {CS_ERR_LIBRARY, "the connection to Corosync is broken, or Corosync is not running"},
    {CS_ERR_VERSION, "Corosync and its library have different versions"},
    {CS_ERR_INIT, "the service is not loaded in Corosync"},
    {CS_ERR_TIMEOUT, "Corosync did not respond in time"},
    {CS_ERR_TRY_AGAIN, "Corosync is not running or is not ready yet"},
    {CS_ERR_INVALID_PARAM, "Corosync rejected the name or the value"},
    {CS_ERR_NO_MEMORY, "Corosync is out of memory"},
    {CS_ERR_BAD_HANDLE, "not connected to Corosync"},
    {CS_ERR_BUSY, "Corosync is busy"},
    {CS_ERR_ACCESS, "Corosync does not allow this"},
    {CS_ERR_NOT_EXIST, "not found in Corosync"},
    {CS_ERR_NAME_TOO_LONG, "the name is too long for Corosync"},
    {CS_ERR_EXIST, "already exists in Corosync"},
    {CS_ERR_NO_SPACE,
     "not enough space in /dev/shm for the connection to Corosync; remove files "
     "there, or enlarge it"},
    {CS_ERR_INTERRUPT, "a signal interrupted the call"},
    {CS_ERR_NO_RESOURCES, "Corosync has no file descriptors or queues left"},
    {CS_ERR_MESSAGE_ERROR, "Corosync rejected the message: it belongs to an earlier membership"},
    {CS_ERR_SECURITY, "only root and the users listed in /etc/corosync/uidgid.d may do this"},
};

class category final : public boost::system::error_category {
  public:
    const char* name() const noexcept override { return "corosync"; }
    std::string message(int value) const override {
        const auto error = static_cast<cs_error_t>(value);
        const auto* const known =
            std::ranges::find_if(sentences, [=](const auto& each) { return each.first == error; });
        return fmt::format(
            "{} ({})", known == std::end(sentences) ? "Corosync reported an error" : known->second,
            ::cs_strerror(error));
    }
};

}  // namespace

const boost::system::error_category& cs_category() noexcept {
    static const category instance;
    return instance;
}

}  // namespace diskhb::corosync
