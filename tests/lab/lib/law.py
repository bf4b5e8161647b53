# SPDX-License-Identifier: BSD-3-Clause
"""How a test reports a breach of the law (tests/runner/README.md); tests/support/checks.sh does the same."""

EXIT_CODE = 99
# CTest does not pass exit codes on, so tests/run looks for a line that begins with this text.
MARK = "BREACH OF THE LAW: "


class Breach(Exception):
    """Ends a scenario at a breach, so that the logs end there too."""


def announce(what, file=None):
    """Prints a breach, on a new line even after an unfinished one; returns the exit code for it."""
    print(f"\n{MARK}{what}", flush=True, file=file)
    return EXIT_CODE
