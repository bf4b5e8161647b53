// SPDX-License-Identifier: BSD-3-Clause
#include "plugin/quorum/volume/mismatch_file.hpp"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <fstream>
#include <utility>

#include "plugin/quorum/volume/state_file.hpp"

namespace diskhb::quorumd {

mismatch_file::mismatch_file(std::string path) : path_(std::move(path)) {
    std::ifstream file(path_);
    file >> std::hex >> content_.digest >> std::dec;
    for (std::uint32_t node_id = 0; file >> node_id;) {
        content_.node_ids.insert(node_id);
    }
}

std::error_code mismatch_file::keep(const volume_mismatch& mismatch) {
    if (mismatch == content_) {
        return {};
    }
    content_ = mismatch;
    return store_state(path_, mismatch.node_ids.empty()
                                  ? ""
                                  : fmt::format("{:016x} {}\n", mismatch.digest,
                                                fmt::join(mismatch.node_ids, " ")));
}

}  // namespace diskhb::quorumd
