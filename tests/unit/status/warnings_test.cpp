// SPDX-License-Identifier: BSD-3-Clause
#include "plugin/status/findings/warnings.hpp"

#include <fmt/format.h>
#include <gmock/gmock.h>

namespace diskhb::health::warnings_tests {
namespace {

using testing::AllOf;
using testing::HasSubstr;
using testing::StartsWith;

corosync::corosync_conf pair_with(const std::string& quorum) {
    return corosync::parse_corosync_conf(
        "nodelist {\nnode {\nnodeid: 1\nring0_addr: 192.0.2.1\n}\nnode {\nnodeid: 2\n"
        "ring0_addr: 192.0.2.2\n}\n}\nquorum {\n" +
            quorum + "\n}\n",
        "c.conf");
}

std::string primitive(const std::string& id, const std::string& timeout = "",
                      const char* agent = "class='ocf' provider='heartbeat' type='pgsql'") {
    return fmt::format(
        "<primitive id='{}' {}><operations><op name='start' timeout='900'/><op name='stop' {}/>"
        "</operations></primitive>",
        id, agent, timeout.empty() ? "" : "timeout='" + timeout + "'");
}

std::string default_of(const char* timeout, const char* rule = "", const char* score = "0") {
    return fmt::format(
        "<meta_attributes score='{}'>{}<nvpair name='timeout' value='{}'/></meta_attributes>",
        score, rule, timeout);
}

class warnings : public testing::Test {
  protected:
    warnings() {
        rules.services = ringd::service_rule::by_host;
        rules.votes = {{1, 1}, {2, 1}};
    }

    std::string said(const std::string& resources = "", const std::string& defaults = "") const {
        const auto cib = fmt::format(
            "<cib><configuration><resources>{}</resources><op_defaults>{}</op_defaults>"
            "</configuration></cib>",
            resources, defaults);
        std::string text;
        for (const auto& each : service_warnings({conf, rules, use, cib, is_proxmox})) {
            EXPECT_EQ(each.how_bad, finding::severity::note);
            EXPECT_EQ(each.level(), protection::full);
            text += each.line();
        }
        return text;
    }

    corosync::corosync_conf conf = pair_with("two_node: 1");
    ringd::path_rules rules;
    net::network_use use{net::port_users::clients, "", true};
    bool is_proxmox = false;
};

TEST_F(warnings, name_each_slow_stop_and_no_fence_device) {
    EXPECT_THAT(said(primitive("fence", "60s", "class='stonith' type='fence_ipmilan'") +
                     primitive("ring", "60s", "class='ocf' provider='diskhb' type='ring'") +
                     "<group>" + primitive("web", "60") + primitive("vip", "20000ms") +
                     primitive("db", "2min") + "</group>" + primitive("nfs", "1h") +
                     primitive("vm", "", "class='ocf' provider='heartbeat' type='VirtualDomain'")),
                StartsWith("nfs (timeout 3600 s), db (timeout 120 s), web (timeout 60 s), vm "
                           "(timeout 20 s) may need more than 10 s to stop; "));
    std::string many;
    for (unsigned number = 0; number < 150; ++number) {
        many += primitive(fmt::format("r{}", number), "60s");
    }
    EXPECT_THAT(said(many), HasSubstr("r9 (timeout 60 s) and 140 more may"));
}

TEST_F(warnings, end_when_the_deadline_covers_the_stop_or_no_standby_is_set) {
    const auto slow = primitive("db", "120s");
    rules.stop_deadline = std::chrono::seconds(119);
    EXPECT_THAT(said(slow), HasSubstr("more than 119 s"));
    is_proxmox = true;
    EXPECT_EQ(said(slow), "");
    is_proxmox = false;
    use.users = net::port_users::nodes_alone;
    EXPECT_EQ(said(slow), "");
    rules.services = ringd::service_rule::move;
    EXPECT_NE(said(slow), "");
    rules.stop_deadline = std::chrono::seconds(120);
    EXPECT_EQ(said(slow), "");
}

TEST_F(warnings, take_the_timeout_from_where_pacemaker_does) {
    const auto db = primitive("db");
    EXPECT_EQ(said(db), "");
    EXPECT_THAT(said(db + primitive("vip", "20s"), default_of("5min")),
                StartsWith("db (timeout 300 s) may"));
    EXPECT_EQ(said(db, default_of("300") + default_of("30", "", "INFINITY")), "");
    EXPECT_EQ(said(db, default_of("300", "<rule><op_expression name='monitor'/></rule>")), "");
    const char* const both = "<rsc_expression type='pgsql'/><op_expression name='start'/></rule>";
    EXPECT_EQ(said(db, default_of("300", (std::string("<rule>") + both).c_str())), "");
    EXPECT_NE(said(db, default_of("300", (std::string("<rule boolean-op='or'>") + both).c_str())),
              "");
    EXPECT_EQ(said(db, default_of("300", "<rule><rsc_expression type='IPaddr2'/></rule>")), "");
    EXPECT_THAT(said("<template id='t' class='ocf' type='pgsql'><operations><op name='stop'>"
                     "<meta_attributes><nvpair name='timeout' value='90'/></meta_attributes></op>"
                     "</operations></template><primitive id='a' template='t'/>"
                     "<template id='f' class='stonith'/><primitive id='b' template='f'/>",
                     default_of("600")),
                StartsWith("a (timeout 90 s) may"));
}

TEST_F(warnings, miss_a_third_party_between_two_halves) {
    use.has_gateway = false;
    EXPECT_THAT(said(), HasSubstr("has no gateway"));
    rules.services = ringd::service_rule::close;
    EXPECT_THAT(said(), AllOf(HasSubstr("either node may fence"), Not(HasSubstr("gateway"))));
    rules.arbiter = ringd::quorum_arbiter::qdevice;
    EXPECT_EQ(said(), "");
}

TEST(pair_warning, is_for_two_nodes_that_need_each_other) {
    EXPECT_TRUE(pair_warning(pair_with("two_node: 0")));
    for (const char* const key :
         {"two_node: 1", "auto_tie_breaker: 1", "device {\nmodel: net\n}"}) {
        EXPECT_FALSE(pair_warning(pair_with(key))) << key;
    }
}

}  // namespace
}  // namespace diskhb::health::warnings_tests
