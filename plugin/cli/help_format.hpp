// SPDX-License-Identifier: BSD-3-Clause
// The layout of --help: it fits 80 columns, and leaves out CLI11's type names and its lists of
// options that exclude each other, which the error messages name. Not thread-safe.
#pragma once

#include <CLI/CLI.hpp>
#include <sstream>
#include <string>

namespace diskhb::cli {

class help_format : public CLI::Formatter {
  public:
    std::string make_description(const CLI::App* app) const override {
        return entry("", app->get_description(), 0);
    }

    // A footer is an example, which a newcomer needs before the lists.
    std::string make_usage(const CLI::App* app, std::string name) const override {
        const std::string footer = app->get_footer();
        return Formatter::make_usage(app, std::move(name)) +
               (footer.empty() ? "" : "\n" + footer + "\n");
    }

    std::string make_footer(const CLI::App*) const override { return {}; }

    std::string make_help(const CLI::App* app, std::string name,
                          CLI::AppFormatMode mode) const override {
        // CLI11 puts two empty lines between groups of options.
        return CLI::detail::find_and_replace(Formatter::make_help(app, std::move(name), mode),
                                             "\n\n\n", "\n\n");
    }

    std::string make_subcommand(const CLI::App* verb) const override {
        return entry("  " + verb->get_name(), verb->get_description(), verb_column);
    }

    std::string make_option(const CLI::Option* option, bool is_positional) const override {
        auto name = "  " + make_option_name(option, is_positional);
        auto text = option->get_description();
        if (option->get_expected_min() != 0) {
            const auto type = option->get_type_name();
            const bool is_number =
                type.starts_with("UINT") || type.starts_with("INT") || type.starts_with("FLOAT");
            name += is_positional ? "" : is_number ? " N" : " TEXT";
            text += option->get_required() && !is_positional ? "; required" : "";
            const auto usual = option->get_default_str();
            text += usual.empty() ? "" : "; default: " + usual;
        }
        return entry(name, text, option_column);
    }

  private:
    static constexpr std::size_t line_columns = 80;
    static constexpr std::size_t verb_column = 15;
    static constexpr std::size_t option_column = 26;

    // `name`, then the words of `text` from `column` on.
    static std::string entry(const std::string& name, const std::string& text, std::size_t column) {
        std::string done;
        std::string line = name;
        bool has_word = false;
        std::istringstream words(text);
        for (std::string word; words >> word; has_word = true) {
            const bool is_full = has_word ? line.size() + 1 + word.size() > line_columns
                                          : column != 0 && line.size() >= column;
            if (is_full) {
                done += line + "\n";
                line.clear();
            }
            line.resize(has_word && !is_full ? line.size() + 1 : column, ' ');
            line += word;
        }
        return done + line + "\n";
    }
};

}  // namespace diskhb::cli
