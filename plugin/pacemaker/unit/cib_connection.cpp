// SPDX-License-Identifier: BSD-3-Clause
#include "plugin/pacemaker/unit/cib_connection.hpp"

#include <glib.h>
#include <libxml/parser.h>

#include <cerrno>
#include <memory>

// The headers of Pacemaker 2.1.2 break C++ unless glib.h comes first, and logging.h only once.
#include <crm/cib.h>
#include <crm/common/results.h>
#include <crm/common/xml.h>
#ifndef CRM_LOGGING__H
#include <crm/common/logging.h>
#endif

namespace diskhb::pacemaker {
namespace {

constexpr int call_timeout_s = 8;

unsigned long changes = 0;
unsigned long changes_at_query = 0;

cib_t* as_cib(void* cib) { return static_cast<cib_t*>(cib); }

}  // namespace

// This loads the schemas, and stops the libraries from logging to syslog and stderr.
cib_connection::cib_connection(const char* program, cib_use use) : program_(program), use_(use) {
    crm_log_preinit(program, 0, nullptr);
}

void cib_connection::wait(std::chrono::milliseconds most) {
    bool is_over = false;
    const auto end = [](gpointer flag) -> gboolean {
        *static_cast<bool*>(flag) = true;
        return G_SOURCE_CONTINUE;
    };
    const guint timer = g_timeout_add(static_cast<guint>(most.count()), end, &is_over);
    for (const auto before = changes; !is_over && changes == before;) {
        g_main_context_iteration(nullptr, TRUE);
    }
    g_source_remove(timer);
    // The CIB manager drops a client that falls behind.
    while (g_main_context_iteration(nullptr, FALSE) != FALSE) {
    }
}

unsigned long cib_connection::changes_so_far() { return changes; }

bool cib_connection::has_changed() const { return changes != changes_at_query || !is_open(); }

std::optional<std::string> cib_connection::query() {
    if (!is_open() && !open()) {
        return std::nullopt;
    }
    changes_at_query = changes;
    xmlNode* root = nullptr;
    const int result = as_cib(cib_)->cmds->query(as_cib(cib_), nullptr, &root, cib_sync_call);
    const std::unique_ptr<xmlNode, void (*)(xmlNode*)> owned(root, free_xml);
    const std::unique_ptr<xmlBuffer, void (*)(xmlBuffer*)> text(xmlBufferCreate(), xmlBufferFree);
    if (result != pcmk_ok || root == nullptr ||
        xmlNodeDump(text.get(), root->doc, root, 0, 0) < 0) {
        problem_ = result != pcmk_ok ? pcmk_strerror(result) : "the CIB is empty";
        close();
        return std::nullopt;
    }
    return reinterpret_cast<const char*>(xmlBufferContent(text.get()));
}

bool cib_connection::is_open() const {
    return cib_ != nullptr && as_cib(cib_)->state != cib_disconnected;
}

bool cib_connection::open() {
    close();
    cib_t* const cib = cib_new();
    cib_ = cib;
    int result = cib == nullptr ? -ENOMEM : cib->cmds->signon(cib, program_, cib_query);
    if (result == pcmk_ok && use_ == cib_use::follow) {
        cib->call_timeout = call_timeout_s;
        result = cib->cmds->add_notify_callback(cib, "cib_diff_notify",
                                                [](const char*, xmlNode*) { ++changes; });
    }
    if (result != pcmk_ok) {
        problem_ = pcmk_strerror(result);
        close();
    }
    return is_open();
}

void cib_connection::close() {
    if (is_open()) {
        (void)as_cib(cib_)->cmds->signoff(as_cib(cib_));
    }
    if (cib_ != nullptr) {
        cib_delete(as_cib(cib_));
        cib_ = nullptr;
    }
}

}  // namespace diskhb::pacemaker
