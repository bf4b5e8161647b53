// SPDX-License-Identifier: BSD-3-Clause
#include "plugin/pacemaker/cib/xml.hpp"

#include <libxml/parser.h>
#include <libxml/xpath.h>

namespace diskhb::pacemaker {
namespace {

const xmlChar* xml_text(const char* text) { return reinterpret_cast<const xmlChar*>(text); }

std::string taken(xmlChar* text) {
    const std::unique_ptr<xmlChar, xmlFreeFunc> owned(text, xmlFree);
    return text == nullptr ? "" : reinterpret_cast<const char*>(text);
}

std::shared_ptr<void> root_of(xmlDoc* document) {
    return {std::shared_ptr<xmlDoc>(document, xmlFreeDoc), xmlDocGetRootElement(document)};
}

xmlNode* raw(const std::shared_ptr<void>& node) { return static_cast<xmlNode*>(node.get()); }

}  // namespace

xml_node::xml_node(const std::string& text)
    : node_(root_of(xmlReadMemory(text.data(), static_cast<int>(text.size()), nullptr, nullptr,
                                  XML_PARSE_NONET | XML_PARSE_NOERROR | XML_PARSE_NOWARNING))) {}

std::vector<xml_node> xml_node::all(const std::string& xpath) const {
    std::vector<xml_node> found;
    if (!node_) {
        return found;
    }
    const std::unique_ptr<xmlXPathContext, decltype(&xmlXPathFreeContext)> context(
        xmlXPathNewContext(raw(node_)->doc), xmlXPathFreeContext);
    const std::unique_ptr<xmlXPathObject, decltype(&xmlXPathFreeObject)> result(
        xmlXPathNodeEval(raw(node_), xml_text(xpath.c_str()), context.get()), xmlXPathFreeObject);
    const xmlNodeSet* const nodes = result ? result->nodesetval : nullptr;
    for (int index = 0; nodes != nullptr && index < nodes->nodeNr; ++index) {
        found.push_back(xml_node(std::shared_ptr<void>(node_, nodes->nodeTab[index])));
    }
    return found;
}

std::vector<xml_node> xml_node::resolved(const std::string& xpath) const {
    std::vector<xml_node> found;
    for (const xml_node& each : all(xpath)) {
        const auto id = each["id-ref"];
        found.append_range(id.empty() ? std::vector{each}
                                      : all("/cib/configuration//*[@id='" + id + "']"));
    }
    return found;
}

std::vector<std::string> xml_node::values(const std::string& xpath) const {
    std::vector<std::string> found;
    for (const xml_node& each : all(xpath)) {
        found.push_back(taken(xmlNodeGetContent(raw(each.node_))));
    }
    return found;
}

std::string xml_node::operator[](const char* name) const {
    return taken(xmlGetProp(raw(node_), xml_text(name)));
}

std::string xml_node::text_without(const std::string& xpath, const char* mark) const {
    if (!node_) {
        return {};
    }
    xmlDoc* const document = xmlCopyDoc(raw(node_)->doc, 1);
    const xml_node copy(root_of(document));
    // Children go before their parents.
    for (auto found = copy.all(xpath); !found.empty(); found.pop_back()) {
        xmlNode* const each = raw(found.back().node_);
        if (mark != nullptr && each->type == XML_ATTRIBUTE_NODE) {
            xmlNodeSetContent(each, reinterpret_cast<const xmlChar*>(mark));
        } else {
            xmlUnlinkNode(each);
            xmlFreeNode(each);
        }
    }
    xmlChar* text = nullptr;
    int size = 0;
    xmlDocDumpMemory(document, &text, &size);
    return taken(text);
}

}  // namespace diskhb::pacemaker
