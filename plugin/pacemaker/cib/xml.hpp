// SPDX-License-Identifier: BSD-3-Clause
// Queries XML by XPath, with libxml2. A document and its nodes are for one thread at a time.
#pragma once

#include <memory>
#include <string>
#include <vector>

namespace diskhb::pacemaker {

class xml_node {
  public:
    // The root of a document. If that is not well-formed, no query finds anything.
    explicit xml_node(const std::string& text);

    std::vector<xml_node> all(const std::string& xpath) const;
    // The same, but an element with an id-ref gives way to the one in the CIB that it names.
    std::vector<xml_node> resolved(const std::string& xpath) const;
    bool has(const std::string& xpath) const { return !all(xpath).empty(); }
    // The values of the attributes that the query finds.
    std::vector<std::string> values(const std::string& xpath) const;
    // An attribute; empty if it is missing.
    std::string operator[](const char* name) const;
    // A copy of the document without what the query finds. With a `mark`, an attribute stays, and
    // has that as its value.
    std::string text_without(const std::string& xpath, const char* mark = nullptr) const;

  private:
    explicit xml_node(std::shared_ptr<void> node) : node_(std::move(node)) {}

    std::shared_ptr<void> node_;  // an xmlNode, which keeps its document
};

}  // namespace diskhb::pacemaker
