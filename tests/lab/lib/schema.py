# SPDX-License-Identifier: BSD-3-Clause
"""Compares what diskhb prints with --json with the JSON Schemas that the build installs."""
import functools
import json
import os

from sandbox import LabError


def _for_this_build(schema, is_complete):
    """Returns the schema, changed to reject members that it does not list. The installed schema
    accepts them, because later versions may add members. But the programs under test must not print
    any. Unless is_complete, members may be missing."""
    if isinstance(schema, dict):
        schema = {name: _for_this_build(part, is_complete) for name, part in schema.items()}
        if "properties" in schema:
            schema["additionalProperties"] = False
            if not is_complete:
                schema["required"] = []
    elif isinstance(schema, list):
        schema = [_for_this_build(part, is_complete) for part in schema]
    return schema


@functools.cache
def _validator(path, is_complete):
    from jsonschema import Draft202012Validator  # here, because the demo runs without it
    with open(path, encoding="utf-8") as file:
        return Draft202012Validator(_for_this_build(json.load(file), is_complete))


def _command_of(argv):
    """The name of the schema for a command, for example "quorum-status" for [".../bin/diskhb",
    "quorum", "status", "--json"]; empty if the command prints no JSON."""
    if not argv[0].endswith("bin/diskhb") or "--json" not in argv:
        return ""
    if argv[1] == "setup" and "--check" not in argv:
        return "setup-plan"
    groups = ("copy", "quorum")
    return "-".join(argv[1:3] if argv[1] in groups else argv[1:2])


def check(argv, text, is_complete=True):
    """Raises LabError if diskhb was run with --json and `text` does not match the command's
    schema. is_complete: False if an earlier version of a daemon may have answered: it omits members
    that it does not know."""
    command = _command_of(argv)
    if not command or not text:
        return
    build = os.path.dirname(os.path.dirname(argv[0]))
    error = next(_validator(os.path.join(build, "schema", command + ".json"), is_complete)
                 .iter_errors(json.loads(text)), None)
    if error:
        raise LabError(f"diskhb {command} --json: {error.json_path}: {error.message}")
