// SPDX-License-Identifier: BSD-3-Clause
// What must not get into a report: secrets, and names that lead out of its folder.
#include <gtest/gtest.h>

#include <filesystem>
#include <fstream>

#include "plugin/host/programs.hpp"
#include "plugin/pacemaker/cib/xml.hpp"
#include "plugin/status/commands/report_archive.hpp"
#include "plugin/status/commands/saved_decisions.hpp"
#include "plugin/status/commands/secret_filter.hpp"

namespace diskhb::cli::report_tests {
namespace {

TEST(secret_filter, removes_values_by_their_names) {
    for (const std::string name :
         {"\tkey:", "key :", "totem.key (str) =", "exec_ping:", "--Password=", "CHAP_SECRET ="}) {
        EXPECT_EQ(secret_filter().apply("a\n" + name + " tiger\nb"),
                  "a\n" + name + " (removed)\nb");
    }
    const std::string harmless = "token: 5000\nkeyfile: /etc/corosync/authkey\n\n";
    EXPECT_EQ(secret_filter().apply(harmless), harmless);
}

TEST(secret_filter, removes_the_arguments_of_commands_however_they_are_quoted) {
    secret_filter secrets;
    EXPECT_EQ(secrets.add_command("/bin/true"), "/bin/true");
    EXPECT_EQ(secrets.add_command("TOKEN=tiger /bin/check"), " (removed)");
    EXPECT_EQ(secrets.add_command("/bin/curl  \"-u\" me:tiger"), "/bin/curl (removed)");
    EXPECT_EQ(secrets.apply("web: /bin/curl -u me:tiger\n"), "web: /bin/curl (removed)\n");
    EXPECT_EQ(secrets.apply("['/bin/curl', '-u', 'me:tiger']"), "['/bin/curl (removed)");
    EXPECT_EQ(secrets.apply("/bin/curl has failed"), "/bin/curl has failed");
}

TEST(secret_filter, removes_the_output_of_hooks_and_copy_commands) {
    const secret_filter secrets;
    for (const std::string end : {"exit status 3", "terminated by signal 9", "killed after 5 ms"}) {
        EXPECT_EQ(secrets.apply("/bin/hook: " + end + ": tiger, exit status 1: no\nb"),
                  "/bin/hook: " + end + ": (removed)\nb");
        EXPECT_EQ(secrets.apply(R"(  "error": ")" + end + R"(: tiger",)"),
                  R"(  "error": ")" + end + R"x(: (removed)",)x");
        EXPECT_EQ(secrets.apply(end), end);
    }
}

TEST(secret_filter, leaves_of_the_cib_only_what_says_how_the_cluster_reacts) {
    const auto clean = secret_filter().apply_to_cib(R"(<configuration>
      <!-- tiger --><?note tiger?>
      <nvpair name="stonith-enabled" value="false"/><nvpair id="a-passwd" name="passwd" value="tiger"/>
      <nvpair name="cluster-password" value='"tiger"'/><nvpair name="stonith-pin" value="tiger"/>
      <nvpair name="cluster-name" value="secret=tiger"/>
      <primitive id="db" description="log in with tiger">tiger</primitive>
      <expression attribute="pin" operation="eq" value="tiger"/>
      <expression attribute="#uname" operation="eq" value="n1"/>
      <docker image="web" options="-e PIN=tiger" run-command="/bin/web tiger"/>
      <recipient value="https://me:tiger@host"/><alert path="/bin/mail --password=tiger"/>
    </configuration>)");
    EXPECT_FALSE(clean.contains("tiger")) << clean;
    const pacemaker::xml_node left(clean);
    EXPECT_EQ(left.values("//@value[.!='(removed)']"),
              (std::vector<std::string>{"false", "secret= (removed)", "n1"}));
    EXPECT_TRUE(left.has("nvpair[@id='a-passwd'][@name='passwd'][@value='(removed)']"));
    EXPECT_EQ(secret_filter().apply_to_cib(R"(<configuration><nvpair name="a" value="tiger"/>)"),
              "");
}

TEST(report_archive, keeps_the_names_from_another_node_inside_its_folder) {
    const control::report_node hostile{
        "..", "", {{"../../etc/x", "", "", "text"}, {std::string(600, 'a'), "", "", ""}}};
    const daemon::program_call list{{"tar", "-t"}, report_archive("top", {hostile}, 0)};
    const auto listed = daemon::run_programs({list}, std::chrono::seconds(60)).front();
    EXPECT_EQ(listed.problem, "");
    EXPECT_EQ(listed.output, "top/_../_.._.._etc_x\ntop/_../" + std::string(70, 'a') +
                                 "\ntop/sources.txt\ntop/summary.txt\n");
}

TEST(report_archive, sums_up_what_each_node_says_and_what_is_missing) {
    const std::vector<control::report_node> nodes{
        {"n1", "", {{"status.txt", "diskhb status", "", "degraded: n2 has no network\nrow\n"}}},
        {"n2", "no answer", {}}};
    const auto summary =
        daemon::run_one({{"tar", "-xO", "top/summary.txt"}, report_archive("top", nodes, 0)},
                        std::chrono::seconds(60));
    EXPECT_EQ(summary.output,
              "n1 says: degraded: n2 has no network\nnot collected: n2: no answer\n"
              "Next, read status.txt and check.txt of each node.\n");
}

TEST(report_archive, has_the_last_outage_and_the_bytes_of_the_decisions_that_fit) {
    namespace fs = std::filesystem;
    const auto folder = testing::TempDir() + "diskhb-decisions-" + std::to_string(getpid());
    const std::string bytes("\xff\0\nkey: 1", 9);
    fs::create_directory(folder);
    for (const auto* const name : {"/1.decisions", "/2.decisions", "/3.new"}) {
        std::ofstream(folder + name) << bytes;
    }
    fs::resize_file(folder + "/1.decisions", status::decisions_bytes_max);
    fs::create_symlink("3.new", folder + "/3.decisions");
    control::report_node node{"n1", "", status::saved_decisions(folder)};
    fs::remove_all(folder);
    EXPECT_TRUE(status::saved_decisions(folder).empty());
    node.parts.push_back({"history.txt", "", "", "noon: a cut\n  more\n"});
    node.parts.push_back({"odd.decisions", "", "", {}, "no digits"});
    const auto member = [&](const char* name) {
        return daemon::run_one({{"tar", "-xO", name}, report_archive("top", {node}, 0)},
                               std::chrono::seconds(60))
            .output;
    };
    EXPECT_EQ(member("top/n1/2.decisions"), bytes);
    EXPECT_EQ(member("top/summary.txt"),
              "the last outage, from n1/history.txt: noon: a cut\n"
              "not collected: n1/3.decisions: it is a link or no regular file, so it is not read\n"
              "not collected: n1/1.decisions: a report has room for 8 MiB of decisions; copy it "
              "yourself\nNext, read status.txt and check.txt of each node.\n");
}

TEST(run_one, leaves_no_zombie_of_a_program_that_hangs) {
    const auto hung = daemon::run_one({{"sh", "-c", "printf /proc/$PPID; exec sleep 60"}},
                                      std::chrono::seconds(3));
    EXPECT_EQ(hung.problem, "no answer within 3 s");
    ASSERT_NE(hung.output, "");
    EXPECT_FALSE(std::filesystem::exists(hung.output));
}

}  // namespace
}  // namespace diskhb::cli::report_tests
