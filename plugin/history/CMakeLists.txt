# SPDX-License-Identifier: BSD-3-Clause
# From the episodes of all nodes to outages and their words; no I/O.
