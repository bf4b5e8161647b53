// SPDX-License-Identifier: BSD-3-Clause
// Keeps one nftables table of the family inet: makes it with nft(8), and again after a firewall has
// flushed it. A thread talks to the kernel, so no call waits. Thread-safe.
#pragma once

#include <map>
#include <memory>
#include <set>
#include <string>

namespace diskhb::firewall {

struct nft_table {
    std::string chains{};  // in the words of nft(8); empty: no table
    // Sets of interface names. The kernel empties them 0.9 s after the last keep().
    std::map<std::string, std::set<std::string>> sets{};
    std::size_t rule_count = 0;     // shows a flush of a table without sets
    std::set<std::string> named{};  // interfaces that the chains name, and that may be in no set
    bool operator==(const nft_table&) const = default;
};

// Why the table must not be given to nft(8), with the remedy; usually empty.
std::string why_unwritable(const nft_table& table);

class table_keeper {
  public:
    struct state {
        bool was_made = false;
        std::string problem;  // of the last attempt to make the table
    };

    explicit table_keeper(std::string name);
    ~table_keeper();  // does not wait, and leaves the table
    table_keeper(const table_keeper&) = delete;
    table_keeper& operator=(const table_keeper&) = delete;

    void keep(nft_table table);
    state latest() const;
    // Rises before the table is made: packets may have passed unseen. Takes no lock.
    unsigned attempts() const noexcept;

  private:
    class worker;
    std::shared_ptr<worker> worker_;
};

}  // namespace diskhb::firewall
