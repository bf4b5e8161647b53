# SPDX-License-Identifier: BSD-3-Clause
"""Upgrade, downgrade and removal of the packages, as install.md and operating.md describe them."""

from cluster import Failed, Stream, alone, expect, links, start_pacemaker, steady, whole, without
from pace import pace


def install(lab, folder):
    """Installs the packages in that folder, node by node."""
    for node in lab.nodes:
        node.run(f"apt-get install -y --reinstall --allow-downgrades {folder}/diskhb_*.deb {folder}/diskhb-resource-agents_*.deb",
                 timeout=600)
        whole(lab)
        node.run("systemctl restart diskhb-quorumd")
        whole(lab)
        # Both packages may have the same version, so this compares the running programs with the package.
        node.run(f"dpkg-deb --info {folder}/diskhb_*.deb md5sums >/run/sums && for unit in diskhbd diskhb-quorumd; do "
                 "grep $(md5sum </proc/$(systemctl show --value -p MainPID $unit)/exe | cut -c 1-32) /run/sums || exit; done")


def go_back(lab):
    """Installs the packages of the release."""
    install(lab, "/share/reference")


def upgrade(lab):
    """Back to the packages of the release, forward again, and reinstalled, node by node: no message is lost"""
    Stream.use_few_rounds(lab)
    stream, began = Stream(lab), pace.now()
    go_back(lab)
    for _ in ("upgrade", "reinstall"):
        install(lab, "/share")
    figure = stream.end()
    steady(lab, began)
    return figure


def needed(lab):
    """dpkg does not remove diskhb while the node depends on its ring or its vote; removed and installed again, both come back"""
    node, remove = lab.n1, "DISKHB_FORCE_REMOVAL=1 dpkg -r diskhb-resource-agents diskhb"

    def require_refusal(reason):
        code, said = node.call(remove)
        if code == 0 or reason not in said:
            raise Failed(f"no refusal with '{reason}': {said[-300:]}")
    began = pace.now()
    with without(lab, node, 0):
        expect(50, "n1 runs on the ring alone", lambda: links(node) == {0: False, 1: True})
        require_refusal("only over the ring")
    whole(lab)
    node.run(f"{remove} && dpkg -i /share/diskhb_*.deb", timeout=600)
    took = whole(lab, 60)
    steady(lab, began)
    lab.n2.run("systemctl stop corosync")
    expect(120, "n1 is quorate alone", lambda: alone(node))
    began = pace.now()
    require_refusal("needs the quorum device")
    steady(lab, began, [node])
    return f"refused twice; ring and vote {took:.1f} s after the new installation"


def removal(lab):
    """apt does not remove the packages while their resources run; after the commands that it names, a purge leaves nothing"""
    node = lab.n1
    # Emulated, and beside apt, the agent exceeds 20 s. Pacemaker would stop it, and nothing would be left to refuse.
    operations = " ".join(f"op {each} timeout=120s" for each in ("monitor interval=60s", "start", "stop"))
    start_pacemaker(lab, f"primitive diskhb-ring ocf:diskhb:ring {operations}", "clone diskhb-ring-clone diskhb-ring")
    expect(300, "the agent runs on both", lambda: node.call("crm_resource --locate -r diskhb-ring")[1].count("on: n") == 2)
    began = pace.now()
    code, said = node.call("DISKHB_FORCE_REMOVAL=1 apt-get remove -y diskhb", timeout=600)
    remedy = [line for line in said.splitlines() if line.lstrip().startswith("crm_resource ")]
    if code == 0 or not remedy:
        raise Failed("removed while a resource runs" if code == 0 else f"refused without a remedy: {said[-300:]}")
    whole(lab, 30)
    node.run(" && ".join(remedy), timeout=300)
    node.run("DISKHB_FORCE_REMOVAL=1 apt-get purge -y diskhb diskhb-resource-agents", timeout=600)
    left = node.run("pgrep -a diskhb; find /etc /usr /var/lib /run -xdev -name '*diskhb*' ! -name '*by-partlabel*'; "
                    "ip -brief link show type tun").strip()
    if left:
        raise Failed(f"left after the purge: {left}")
    steady(lab, began)
    return "refused, and ring and vote went on; purged: no process, unit, file or interface left, no change of membership"
