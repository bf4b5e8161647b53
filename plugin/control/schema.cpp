// SPDX-License-Identifier: BSD-3-Clause
// Writes a JSON Schema for the --json output of each command to FOLDER/COMMAND.json. The build runs
// this program; the files are installed in share/diskhb/schema.
#include <algorithm>
#include <cstdio>
#include <filesystem>
#include <fstream>

#include "plugin/control/cluster_output.hpp"
#include "plugin/control/history_output.hpp"
#include "plugin/control/json_schema.hpp"
#include "plugin/control/maintenance_output.hpp"
#include "plugin/control/quorum_status.hpp"
#include "plugin/control/report_output.hpp"
#include "plugin/control/setup_output.hpp"
#include "plugin/control/slot_output.hpp"
#include "plugin/control/volume_output.hpp"

namespace {

using namespace diskhb::control;

template <class Output>
void write_schema(const std::filesystem::path& folder, const std::string& command) {
    json schema = {{"$schema", "https://json-schema.org/draft/2020-12/schema"},
                   {"title", "diskhb " + command + " --json"}};
    schema.update(schema_of<Output>());
    std::string name = command;
    std::replace(name.begin(), name.end(), ' ', '-');
    std::ofstream file(folder / (name + ".json"));
    file.exceptions(std::ios::failbit | std::ios::badbit);
    file << schema.dump(2) << "\n";
    file.close();
}

}  // namespace

int main(int count, char** words) {
    if (count != 2) {
        std::fputs("usage: diskhb_schema FOLDER\n", stderr);
        return 2;
    }
    const std::filesystem::path folder = words[1];
    std::filesystem::create_directories(folder);
    write_schema<capture_output>(folder, "capture");
    write_schema<cluster_check_output>(folder, "check");
    write_schema<copy_output>(folder, "copy now");
    write_schema<copy_daemon_status>(folder, "copy status");
    write_schema<drill_output>(folder, "drill");
    write_schema<dump_output>(folder, "dump");
    write_schema<format_output>(folder, "format");
    write_schema<history_output>(folder, "history");
    write_schema<info_output>(folder, "info");
    write_schema<maintenance_output>(folder, "maintenance");
    write_schema<measure_output>(folder, "measure");
    write_schema<ping_output>(folder, "ping");
    write_schema<quorum_check_output>(folder, "quorum check");
    write_schema<quorum_dump_output>(folder, "quorum dump");
    write_schema<quorum_daemon_status>(folder, "quorum status");
    write_schema<override_outcome>(folder, "quorum override");
    write_schema<volumes_outcome>(folder, "quorum volumes");
    write_schema<report_output>(folder, "report");
    write_schema<check_output>(folder, "setup");
    write_schema<setup_output>(folder, "setup plan");
    write_schema<slot_output>(folder, "slot");
    write_schema<status_output>(folder, "status");
    write_schema<verdict_output>(folder, "verdict");
    write_schema<watch_output>(folder, "watch");
}
