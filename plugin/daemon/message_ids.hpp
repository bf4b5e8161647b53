// SPDX-License-Identifier: BSD-3-Clause
// Ids of the daemons' messages in the journal (MESSAGE_ID= in systemd.journal-fields(7)), which
// allow programs to wait for a message regardless of its wording. The meaning of an id never
// changes. All messages are listed in diskhb/doc/admin/messages.md; the ids of the resource agents'
// messages are in resource-agents/.
#pragma once

namespace diskhb::daemon::message_id {

inline constexpr const char* none = "";

// Rings and their volumes.
inline constexpr const char* ring_waiting = "d4ba2c1a146646b9ad7fc9efe699ce4e";
inline constexpr const char* ring_running = "dac68d789f814a55a1c1533860c308f2";
inline constexpr const char* volume_lost = "3072f92fa420413693f31637184f5635";
inline constexpr const char* volume_refused = "477f0ad4fc98410e927973ac029f9ec6";
inline constexpr const char* volume_silent = "4b86cb061ec34c518b39d32f5e2b7453";
inline constexpr const char* volume_answers = "408f6987823e42cd998280ae51daf14e";
inline constexpr const char* frames_lost = "2ec579a438e44fc68b7591d426670378";
inline constexpr const char* interface_down = "7a42a074e06a430aabc71509af27079b";
inline constexpr const char* interface_up = "6c1bcb7bb4e945f091c8298110f098ae";
inline constexpr const char* receive_volume = "f4edc78ffcd24825977e44832cf333e7";

// Other nodes, as seen on the volume.
inline constexpr const char* peer_alive = "e3a93dd1d4144530a40d0e0f23020e2b";
inline constexpr const char* peer_silent = "d7dff789d629457a95045fe677b87be5";
inline constexpr const char* peer_stopped = "47453e9e6cd34c3193e5fc372ab2a347";
inline constexpr const char* peer_late = "b763a76a43cd484f8d3fc110299d1eda";
inline constexpr const char* peer_in_time = "2b0c1caf896e4de9bd7313e2acf192f1";
inline constexpr const char* peer_reads = "b2fb8a0fb9d24f7ab997c842637778e4";
inline constexpr const char* peer_does_not_read = "9c7806554d80458e8d4df17057309cf9";

// Routes.
inline constexpr const char* route_by_ring = "2e7fa4721e9e42acbfc71e58560890c3";
inline constexpr const char* route_by_gateway = "6a6f3654d0cb482986660cb6be7fed32";
inline constexpr const char* route_lost = "414822de923f4b2db15e176e31bdf2b6";
inline constexpr const char* route_carrying = "cd762dfbea314bd1bef6e09ca444a48e";
inline constexpr const char* route_not_carrying = "1a5fcc3acb74433d8faca25d131ec8cd";

// Traffic between the nodes' network addresses.
inline constexpr const char* peer_by_ring = "8b1f6d0c5a7e4c3fa2d94e61b7c08f35";
inline constexpr const char* peer_by_network = "f35c29a4d8e14b07915a6c7e0d3b42e8";
inline constexpr const char* peer_unanswered = "5d07e8b3c6294f1aab84d2f19c6e7a50";

// The relay.
inline constexpr const char* relay_begins = "f5aa4b4c1ae54b92999a5f7086e5e89a";
inline constexpr const char* relay_ends = "4e22707243a5442bbee4c9779849d0b9";

// Which path Corosync uses.
inline constexpr const char* ring_stands_back = "96981a3f0cc74dbb9f2a73839e6c3cd9";
inline constexpr const char* ring_is_back = "e13609c265fc424a87632f043ffe894d";
inline constexpr const char* node_cut_off = "4b5fc39f7cfa4ac3bc14002316099acb";
inline constexpr const char* node_reachable = "7e9069a844c542168638bedd6fe4cd56";
inline constexpr const char* network_avoided = "b40f873dadcb48a8984a3544d55fa170";
inline constexpr const char* network_is_back = "e01685d5b70f45c8b215046cdd97ddbd";

// What diskhb does to a node.
inline constexpr const char* ring_closed = "c39011c4c1f8425e9d87428d7f6d517c";
inline constexpr const char* ring_opened = "db2384ce4b564edbb369fc1023eb87ea";
inline constexpr const char* fencing_requested = "ab946a53b542417fa716a5595cf99a3f";
inline constexpr const char* node_fenced = "9652137ea7e249bbb3fcc8176da38de6";
inline constexpr const char* fencing_failed = "10e011ec8a4c428888606207f0937227";

}  // namespace diskhb::daemon::message_id
