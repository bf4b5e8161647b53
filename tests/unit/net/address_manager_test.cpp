// SPDX-License-Identifier: BSD-3-Clause
// Which settings of the network managers keep addresses, in a folder that stands for the host.
#include "plugin/net/address_manager.hpp"

#include <gmock/gmock.h>

#include <filesystem>
#include <fstream>

#include "plugin/setup/manager_plan.hpp"
#include "plugin/status/facts/manager_survey.hpp"

namespace diskhb::net::address_manager_tests {
namespace {

namespace fs = std::filesystem;

class address_manager : public testing::Test {
  protected:
    address_manager() {
        EXPECT_NE(mkdtemp(root.data()), nullptr);
        link.index = 2;
        link.name = "eth0";
    }
    ~address_manager() override { fs::remove_all(root); }

    // Whether the addresses stay once the file has this text.
    bool keeps_with(const std::string& file, const std::string& text) const {
        fs::create_directories(fs::path(root + file).parent_path());
        std::ofstream(root + file) << text;
        fs::permissions(root + file, fs::perms::others_read, fs::perm_options::add);
        return !address_remover_of(link, root);
    }
    bool keeps_after_setup() const {
        const auto remover = address_remover_of(link, root).value_or(address_remover());
        const auto actions = setup::keep_addresses({{{link.name, remover}}, {}});
        return keeps_with(actions.at(0).file, actions.at(0).content);
    }

    std::string root = fs::temp_directory_path() / "diskhb-manager-XXXXXX";
    link_info link;
};

TEST_F(address_manager, follows_the_files_of_network_manager) {
    const std::string main = "/etc/NetworkManager/NetworkManager.conf";
    const std::string later = "/etc/NetworkManager/conf.d/50.conf";
    EXPECT_TRUE(keeps_with("/run/NetworkManager/devices/2", "[device]\nmanaged=false\n"));
    EXPECT_FALSE(keeps_with("/run/NetworkManager/devices/2", "[device]\nmanaged=true\n"));
    EXPECT_FALSE(keeps_with(main, "[main]\n# ignore-carrier=*\n"));
    EXPECT_FALSE(keeps_with(main, "[main]\nignore-carrier=*,except:interface-name:eth0\n"));
    EXPECT_TRUE(keeps_with(main, "[main]\nignore-carrier=*\n"));
    EXPECT_TRUE(keeps_with(later, "[device-a]\nmatch-device=eth1\nignore-carrier=no\n"));
    EXPECT_FALSE(keeps_with(later, "[device-a]\nmatch-device=eth*\nignore-carrier=no\n"));
    EXPECT_TRUE(keeps_after_setup());
}

TEST_F(address_manager, follows_the_files_of_networkd) {
    const std::string file = "/run/systemd/network/10.network";
    EXPECT_FALSE(keeps_with("/run/systemd/netif/links/2", "NETWORK_FILE=" + file + "\n"));
    EXPECT_FALSE(keeps_with(file, "[Network]\nIgnoreCarrierLoss=3s\n"));
    EXPECT_FALSE(keeps_with(file, "[Network]\nIgnoreCarrierLoss=yes\nIgnoreCarrierLoss=no\n"));
    EXPECT_TRUE(keeps_with(file, "[Network]\nConfigureWithoutCarrier = true\n"));
    fs::permissions(root + file, fs::perms::others_read, fs::perm_options::remove);
    EXPECT_TRUE(address_remover_of(link, root));
    EXPECT_TRUE(keeps_after_setup());
}

TEST(manager_plan, leaves_an_interface_alone_that_a_drop_in_would_harm) {
    EXPECT_THAT(setup::keep_addresses({{{"eth0", {}, "it has a stand-in"}}, {}}),
                testing::IsEmpty());
}

TEST(manager_plan, releases_an_interface_that_is_no_longer_to_be_kept) {
    plan::manager_facts facts;
    facts.of_network_manager = status::keeping_section("eth0") + status::keeping_section("eth1");
    facts.to_release = {{"eth0", loss_need::ends_service}};
    const auto actions = setup::keep_addresses(facts);
    ASSERT_EQ(actions.size(), 2U);
    EXPECT_EQ(actions[0].content, status::keeping_section("eth1"));
    EXPECT_THAT(actions[1].command, testing::Contains("reload"));
    const auto found = status::manager_findings(facts);
    ASSERT_EQ(found.size(), 1U);
    EXPECT_EQ(found[0].level(), protection::degraded);
    EXPECT_THAT(found[0].line(),
                testing::ContainsRegex("eth0.*no fencing; run diskhb setup --apply"));
}

TEST(manager_survey, tells_a_nic_that_corosync_outlives) {
    const auto address_on = [](int index) {
        return ip_address{ip_family::v4, {10, static_cast<std::uint8_t>(index), 0, 1}};
    };
    // Two NICs, and two VLANs on the first.
    host_ports host;
    for (const int index : {1, 2, 3, 4}) {
        link_info& link = host.links.emplace_back();
        link.index = index;
        link.kind = index > 2 ? "vlan" : "";
        link.parent = index > 2 ? 1 : 0;
        host.addresses.push_back({index, "", address_on(index), 24});
    }
    EXPECT_TRUE(fails_with_corosync(host, 1, {address_on(1)}));
    EXPECT_TRUE(fails_with_corosync(host, 4, {address_on(3)}));
    EXPECT_FALSE(fails_with_corosync(host, 2, {address_on(1)}));
    EXPECT_FALSE(fails_with_corosync(host, 2, {address_on(1), address_on(2)}));
    EXPECT_FALSE(fails_with_corosync(host, 1, {}));
}

// For a node with one NIC. `resources` and `properties` are parts of the CIB.
loss_need need_with(manager_kind manager, std::size_t nodes,
                    const std::map<std::string, std::string>& properties,
                    const std::string& resources = "") {
    std::string cib = "<cib><configuration><crm_config><cluster_property_set>";
    for (const auto& [name, value] : properties) {
        cib += "<nvpair name='" + name + "' value='" + value + "'/>";
    }
    cib += "</cluster_property_set></crm_config><resources>" + resources +
           "</resources></configuration></cib>";
    auto conf = corosync::parse_corosync_conf(
        "totem {\nversion: 2\ncluster_name: a\n}\nnodelist {\nnode {\nnodeid: 1\nring0_addr: "
        "10.0.0.1\n}\n}\n"
        "quorum {\nprovider: corosync_votequorum\n}\n",
        "corosync.conf");
    conf.nodes.resize(nodes);
    const ip_address own{ip_family::v4, {10, 0, 0, 1}};
    cluster_node node{{}, {}, {own}, status::guards_in(conf, cib)};
    node.ports.links.emplace_back().index = 1;
    node.ports.addresses.push_back({1, "", own, 24});
    return need_of_loss(manager, {node.ports.links.front()}, node);
}

TEST(manager_survey, leaves_the_manager_alone_where_a_cut_node_would_go_on_unfenced) {
    using enum loss_need;
    constexpr auto manager = manager_kind::network_manager;
    const std::string device = "<primitive class='stonith' type='fence_ipmilan'/>";
    const std::pair<std::string, std::string> off{"stonith-enabled", "false"};
    EXPECT_EQ(need_with(manager, 2, {}, device), none);
    EXPECT_EQ(need_with(manager, 2, {{"stonith-watchdog-timeout", "10s"}}), none);
    EXPECT_EQ(need_with(manager, 2, {{"stonith-watchdog-timeout", "0"}}), ends_service);
    EXPECT_EQ(need_with(manager, 2, {off}, device), ends_service);
    EXPECT_EQ(need_with(manager, 2, {{"fencing-enabled", "no"}}, device), ends_service);
    EXPECT_EQ(need_with(manager_kind::networkd, 2, {off}), none);

    EXPECT_EQ(need_with(manager, 3, {off}), none);
    for (const char* const policy : {"ignore", "Freeze"}) {
        EXPECT_EQ(need_with(manager, 3, {off, {"no-quorum-policy", policy}}), ends_service);
        EXPECT_EQ(need_with(manager, 3, {{"no-quorum-policy", policy}}, device), none);
    }
    const std::string needs_nothing =
        "><meta_attributes><nvpair name='requires' value='nothing'/></meta_attributes></primitive>";
    EXPECT_EQ(need_with(manager, 3, {off}, "<primitive" + needs_nothing), ends_service);
    EXPECT_EQ(need_with(manager, 3, {off}, "<primitive provider='diskhb'" + needs_nothing), none);
}

}  // namespace
}  // namespace diskhb::net::address_manager_tests
