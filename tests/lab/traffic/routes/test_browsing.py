# SPDX-License-Identifier: BSD-3-Clause
"""After the README's set-up and the steps of doc/design/by-hand.md, a node without network downloads over TLS."""
import os
import pathlib
import subprocess
import time

from installed import DefaultLab
from outside import ADDRESS, Outside, route_toml
from sandbox import wait_until
from scenario import run, settle
from stream import Stream

BYTES = 20_000_000


def wait_way(node, way):
    wait_until(lambda: {route["way"] for route in node.daemon_status().get("routes", [])} == {way}, 20, f"the routes to go by {way}")


def body(lab, report):
    client, web = lab.nodes[0], Outside(lab, lab.node("n2"))
    content = os.urandom(BYTES)
    pathlib.Path(web.folder, "blob").write_bytes(content)
    web.serve()
    lab.set_up()
    for node in lab.nodes:
        with open(f"{node.dir}/etc/diskhb/diskhb.toml", "a", encoding="utf-8") as file:
            file.write(route_toml())
        node.run(["systemctl", "stop", "diskhbd"])
        lab.start_diskhbd(node)
    wait_way(client, "gateway")
    stream = Stream(lab, rate=20).start()
    settle(lab, stream)

    def download():
        return client.popen(["curl", "-sS", "--noproxy", "*", "--max-time", "120", "--cacert", web.certificate, f"https://{ADDRESS}/blob"],
                            stdout=subprocess.PIPE, stderr=subprocess.PIPE)

    report.step("n1 loses its cable during one download, and before another")
    running = download()  # it waits when the pipe is full
    time.sleep(2)
    lab.cut(client.name)
    wait_way(client, "ring")
    for each in (running, download()):
        received, error = each.communicate(timeout=150)
        check = report.check if each.returncode else report.check_law
        check(received == content, f"not the bytes of the file: {error.decode()}")
    lab.heal()
    wait_way(client, "gateway")
    report.check_undisturbed(stream.stop())


run("browsing", body, kind=DefaultLab)
