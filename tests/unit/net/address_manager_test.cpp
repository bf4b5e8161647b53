// SPDX-License-Identifier: BSD-3-Clause
// Which settings of the network managers keep addresses, in a folder that stands for the host.
#include "plugin/net/address_manager.hpp"

#include <gmock/gmock.h>

#include <filesystem>
#include <fstream>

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
    EXPECT_TRUE(address_remover_of(link, root).value_or(address_remover()).is_told_so);
}

TEST_F(address_manager, counts_no_drop_in_that_may_be_unloaded) {
    const std::string keeps = "[device-a]\nmatch-device=eth0\nignore-carrier=yes\n";
    EXPECT_FALSE(keeps_with("/run/NetworkManager/devices/2", "[device]\nmanaged=true\n"));
    EXPECT_FALSE(keeps_with(network_manager_drop_in, keeps));
    EXPECT_TRUE(keeps_with("/run/NetworkManager/conf.d/50.conf", keeps));
}

TEST_F(address_manager, counts_on_virtual_ips_only_where_the_kernel_promotes_them) {
    const auto spares_with = [&](const std::string& name, const char* value) {
        return !keeps_with("/proc/sys/net/ipv4/conf/" + name + "/promote_secondaries", value) &&
               address_remover_of(link, root).value_or(address_remover()).spares_virtual_ips;
    };
    EXPECT_FALSE(keeps_with("/run/systemd/netif/links/2", "NETWORK_FILE=/10.network\n"));
    EXPECT_TRUE(spares_with("eth0", "1\n"));
    EXPECT_FALSE(spares_with("eth0", "0\n"));
    EXPECT_TRUE(spares_with("all", "1\n"));
}

TEST_F(address_manager, follows_the_files_of_networkd) {
    const std::string file = "/run/systemd/network/10.network";
    EXPECT_FALSE(keeps_with("/run/systemd/netif/links/2", "NETWORK_FILE=" + file + "\n"));
    EXPECT_FALSE(keeps_with(file, "[Network]\nIgnoreCarrierLoss=3s\n"));
    EXPECT_FALSE(keeps_with(file, "[Network]\nIgnoreCarrierLoss=yes\nIgnoreCarrierLoss=no\n"));
    EXPECT_TRUE(keeps_with(file, "[Network]\nConfigureWithoutCarrier = true\n"));
    fs::permissions(root + file, fs::perms::others_read, fs::perm_options::remove);
    EXPECT_TRUE(address_remover_of(link, root));
    EXPECT_TRUE(keeps_with(file + ".d/50.conf", "[Network]\nIgnoreCarrierLoss=yes\n"));
}

}  // namespace
}  // namespace diskhb::net::address_manager_tests
