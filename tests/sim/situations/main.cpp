// SPDX-License-Identifier: BSD-3-Clause
// situation_sim: plays the lines that tests/situations --simulate sends.
#include <CLI/CLI.hpp>
#include <iostream>

#include "protocol.hpp"

// NOLINTNEXTLINE(bugprone-exception-escape): only a wrong definition of an option throws
int main(int count, char** arguments) {
    using namespace diskhb::situations;
    CLI::App command(
        "Plays whole situations in virtual time, with diskhbd's own decisions and without them. "
        "Reads a JSON object from each line of the input, and prints one with the runs; see "
        "tests/sim/situations/README.md.");
    run_lengths lengths;
    const auto add = [&](const char* name, std::chrono::milliseconds& value, const char* help) {
        command
            .add_option_function<int>(
                name, [&value](int seconds) { value = std::chrono::seconds(seconds); }, help)
            ->check(CLI::Range(1, 3600))
            ->type_name("SECONDS")
            ->default_str(std::to_string(value / 1s));
    };
    add("--warm-up", lengths.warm_up, "How long diskhbd runs before the first fault");
    add("--calm", lengths.calm, "How long nothing may happen after the repair before a run ends");
    command.add_flag("--json")->description("Changes nothing: the output is always JSON");
    CLI11_PARSE(command, count, arguments);
    for (std::string request; std::getline(std::cin, request);) {
        std::cout << reply_to(request, lengths) << '\n' << std::flush;
    }
    return 0;
}
