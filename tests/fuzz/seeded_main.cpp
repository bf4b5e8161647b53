// SPDX-License-Identifier: BSD-3-Clause
// All fuzz targets in one program that needs no libFuzzer:
//   fuzz TARGET EDITS [DICTIONARY]   runs the target's seeds, and that many edits of them
//   fuzz --volume FILE               writes the image of a volume, for dump_crosscheck.py
// The edits are the same in each run.
#include <algorithm>
#include <fstream>
#include <iomanip>
#include <random>
#include <string>

#include "fuzz_target.hpp"

namespace diskhb::fuzz {
namespace {

class editor {
  public:
    // Reads a dictionary of libFuzzer whose escapes are \" and, at the end of a word, \x0a.
    void learn(const std::string& path) {
        std::ifstream file(path);
        for (std::string word; file >> std::quoted(word);) {
            words_.push_back(word.ends_with("x0a") ? word.substr(0, word.size() - 3) + "\n" : word);
        }
        require(!words_.empty(), "the dictionary has words");
    }

    // The result is exactly as long as its memory, so that a sanitizer detects reads beyond it.
    buffer edited(buffer bytes) {
        for (std::size_t times = 1 + below(4); times > 0 && !bytes.empty(); --times) {
            if (!words_.empty() && below(4) != 0) {
                edit_text(bytes);
            } else {
                edit_bytes(bytes);
            }
        }
        return copy_of(bytes);
    }

  private:
    std::size_t below(std::size_t limit) { return random_() % limit; }

    void edit_bytes(buffer& bytes) {
        const auto at =
            below(below(2) == 0 ? std::min<std::size_t>(bytes.size(), 300) : bytes.size());
        const auto first = bytes.begin() + static_cast<std::ptrdiff_t>(at);
        const auto last =
            first + static_cast<std::ptrdiff_t>(std::min(bytes.size() - at, 1 + below(8)));
        switch (below(8)) {
            case 0:
                bytes.erase(first, last);
                break;
            case 1:
                bytes.erase(first, bytes.end());
                break;
            case 2:
                std::fill(first, last, static_cast<std::byte>(below(2) * 255));
                break;
            case 3:
            case 4:
                std::generate(first, last, [&] { return static_cast<std::byte>(below(256)); });
                break;
            default:
                *first ^= static_cast<std::byte>(1U << below(8));
        }
    }

    // Edits whole lines, members or values, since most other edits only break the syntax.
    void edit_text(buffer& bytes) {
        std::string text(text_of(bytes));
        const std::string_view ends = below(2) == 0 ? "\n," : "\n,: ";
        const auto after = [&](std::size_t at) {
            return std::min(text.find_first_of(ends, at), text.size() - 1) + 1;
        };
        const auto first = after(below(text.size()));
        const auto size = after(first) - first;
        const auto& word = words_[below(words_.size())];
        switch (below(4)) {
            case 0:
                text.erase(first, size);
                break;
            case 1:
                text.insert(after(below(text.size())), text.substr(first, size));
                break;
            case 2:
                text.replace(first, std::max<std::size_t>(size, 1) - 1, word);
                break;
            default:
                text.insert(first, word);
        }
        bytes = copy_of(text);
    }

    std::mt19937 random_{1};
    std::vector<std::string> words_;
};

int run(const std::vector<std::string>& words) {
    if (words.size() == 2 && words[0] == "--volume") {
        return (std::ofstream(words[1]) << text_of(volume_image())).flush() ? 0 : 1;
    }
    const auto found = std::ranges::find(targets, words.empty() ? "" : words[0], &target::name);
    const auto edits = words.size() < 2 ? 0 : std::strtoul(words[1].c_str(), nullptr, 10);
    if (found == targets.end() || edits == 0 || words.size() > 3) {
        std::fputs("usage: fuzz TARGET EDITS [DICTIONARY] | --volume FILE\n", stderr);
        return 2;
    }
    editor dice;
    if (words.size() == 3) {
        dice.learn(words[2]);
    }
    const auto seeds = found->seeds();
    require(!seeds.empty(), "the target has seeds");
    std::ranges::for_each(seeds, found->test);
    for (std::size_t count = 0; count < edits; ++count) {
        found->test(dice.edited(seeds[count % seeds.size()]));
    }
    std::printf("%s: %zu seeds, %lu edits\n", words[0].c_str(), seeds.size(), edits);
    return 0;
}

}  // namespace
}  // namespace diskhb::fuzz

// NOLINTNEXTLINE(bugprone-exception-escape): an exception ends the test as a failure
int main(int argc, char** argv) { return diskhb::fuzz::run({argv + 1, argv + argc}); }
