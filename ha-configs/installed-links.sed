# SPDX-License-Identifier: BSD-3-Clause
# Adapts the links of a page of the manual to /usr/share/doc/diskhb, which holds all pages in one folder, with
# the decision records in adr/ and the examples in examples/. For sed -E.

# Pages, as the decision records name them, and as all others do.
s#\]\(\.\./\.\./admin/#](../#g
s#\]\((diskhb/doc/|\.\./)?(admin|design)/#](#g
s#\]\((diskhb/doc/|\.\./)CHANGELOG#](CHANGELOG#g
s#\]\((\.\./)+README#](README#g
s#\]\((\.\./)*ha-configs/examples/#](examples/#g
# Sources and tests are not installed: only the text of such a link stays.
s#\[([^]]*)\]\((\.\./\.\./|tests/|LICENSE)[^)]*\)#\1#g
