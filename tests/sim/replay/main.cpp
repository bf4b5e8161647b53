// SPDX-License-Identifier: BSD-3-Clause
// diskhb_replay: runs the decisions that a diskhbd has saved through today's policies.
#include <fmt/format.h>

#include <CLI/CLI.hpp>
#include <fstream>

#include "base/content_of.hpp"
#include "replay.hpp"

namespace {

constexpr int exit_different = 1;
constexpr int exit_bad_file = 2;

int show(const std::string& path, const std::string& renewed_path) {
    const auto result = diskhb::replay::replay_file(diskhb::content_of(path));
    fmt::print("{}\n", result.title);
    for (const std::string& note : result.notes) {
        fmt::print("note: {}\n", note);
    }
    for (const std::string& line : result.reasons) {
        fmt::print("{}\n", line);
    }
    fmt::print("{}\n", verdict_of(result));
    if (!renewed_path.empty() &&
        !(std::ofstream(renewed_path, std::ios::binary) << result.renewed << std::flush)) {
        throw std::runtime_error("cannot write " + renewed_path);
    }
    return result.differing_steps == 0 ? 0 : exit_different;
}

}  // namespace

int main(int argc, char** argv) try {
    std::string path;
    std::string renewed_path;
    CLI::App app(
        "Replays saved decisions. Exit code 0: they are alike; 1: they differ; 2: the file is bad");
    app.add_option("file", path, "from /var/lib/diskhb/decisions")
        ->required()
        ->check(CLI::ExistingFile);
    app.add_option("--save", renewed_path,
                   "write the same inputs with today's decisions to this file");
    CLI11_PARSE(app, argc, argv);
    return show(path, renewed_path);
} catch (const std::exception& problem) {
    (void)std::fprintf(stderr, "diskhb_replay: %s\n", problem.what());
    return exit_bad_file;
}
