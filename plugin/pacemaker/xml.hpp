// SPDX-License-Identifier: BSD-3-Clause
// Reads the elements and attributes of libxml2's trees. A null element has no children.
#pragma once

#include <libxml/tree.h>

#include <string>
#include <string_view>

namespace diskhb::pacemaker {

inline std::string text_of(const char* text) { return text == nullptr ? std::string() : text; }

// An attribute of an element; empty if missing.
inline std::string attribute(const xmlNode* element, const char* name) {
    xmlChar* const value = xmlGetProp(element, reinterpret_cast<const xmlChar*>(name));
    std::string text = text_of(reinterpret_cast<const char*>(value));
    xmlFree(value);
    return text;
}

inline const xmlNode* child_of(const xmlNode* parent, std::string_view name) {
    const xmlNode* each = parent == nullptr ? nullptr : parent->children;
    while (each != nullptr && name != reinterpret_cast<const char*>(each->name)) {
        each = each->next;
    }
    return each;
}

template <class Visit>
void for_each_child(const xmlNode* parent, std::string_view name, Visit visit) {
    for (const xmlNode* each = child_of(parent, name); each != nullptr; each = each->next) {
        if (name == reinterpret_cast<const char*>(each->name)) {
            visit(each);
        }
    }
}

}  // namespace diskhb::pacemaker
