# SPDX-License-Identifier: BSD-3-Clause
"""A node loses its port, and its connections live on. The volume has 1 ms of delay.

    test_cuts.py NODES [control | hardened | healthy | slow_third [MIB]]

control: the same faults without diskhb; it only measures. hardened: on the hosts of lib/hardened.py, with offloads off.
healthy: the cost on a healthy network. slow_third: a stream beside a node whose way to the volume, of this size, is slow.
tests/bench measures the speed.
"""
import hashlib
import json
import os
import pathlib
import shutil
import subprocess
import sys
import time

from campus import FAR, FLOATING, NEAR, ROUTER, relayed
from hardened import harden, start_networkd
from meter import Meter
from outside import NAME
from plain_lab import SSHD, diskhb
from relay_lab import OWN, RelayLab, expect_flow, output
from sandbox import LabError, wait_until
from scenario import run, settle, wait_link

DROP_IN = "/etc/systemd/system/diskhbd.service.d/relay.conf"
KEEP_ADDRESSES = "mkdir -p /run/systemd/network/10.network.d; printf '[Network]\\nIgnoreCarrierLoss=yes\\n' >/run/systemd/network/10.network.d/keep.conf"


def flap(lab):
    for down_s, up_s in ((0.3, 0.3), (1.5, 0.1), (1, 1), (0.1, 0.5), (2, 0)):
        lab.cut("n1")
        time.sleep(down_s)
        lab.heal()
        time.sleep(up_s)


def open_ssh(lab):
    key = os.path.join(lab.dir, "ssh-key")
    lab.hub_run(["ssh-keygen", "-q", "-t", "ed25519", "-N", "", "-f", key])
    lab.first.run(["sh", "-ec", SSHD.format(key=key)])
    lab.start_sshd(lab.first)
    return lab.campus.far.popen(["ssh", "-qF", "none", "-i", key, "-oStrictHostKeyChecking=no", "-oUserKnownHostsFile=/dev/null",
                                 "-oServerAliveInterval=2", OWN, "cat"], stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True)


def serve(lab):
    far = lab.campus.far
    pathlib.Path(far.folder, "blob").write_bytes(os.urandom(5_000_000))
    pathlib.Path(far.folder, "index.html").write_text("<script>document.write(6 * 7 + ' rendered')</script>", "ascii")
    far.serve()
    lab.campus.near.popen(["dnsmasq", "--no-daemon", "--conf-file=/dev/null", "--no-resolv", f"--host-record={NAME},{','.join(FAR)}"],
                          stderr=subprocess.DEVNULL)
    lab.first.run(["sh", "-ec", f"rm -f /etc/resolv.conf; echo nameserver {NEAR[0]} >/etc/resolv.conf"])


def check_new_connections(lab, report):
    far = lab.campus.far
    wanted = hashlib.sha256(pathlib.Path(far.folder, "blob").read_bytes()).hexdigest()
    for version, own in zip(("-4", "-6"), FLOATING):
        done = lab.first.run(["sh", "-c", f"curl -sS {version} --noproxy '*' -m 25 --cacert {far.certificate} https://{NAME}/blob | sha256sum"])
        report.check(done.stdout.startswith(wanted), f"curl {version}: {done.stderr}")
        report.check("bytes from" in output(far, "ping", "-nc", "1", "-s", "4000", own), f"no fragments pass with {version}")
    page = lab.first.run([shutil.which("chromium-headless-shell") or "chromium", "--headless", "--no-sandbox", "--disable-gpu", "--no-proxy-server",
                          "--disable-dev-shm-usage", "--ignore-certificate-errors", f"--user-data-dir={lab.dir}/profile", "--dump-dom",
                          f"https://{NAME}/"], check=False, timeout_s=120)
    report.check("42 rendered" in page.stdout, f"Chromium: {page.stdout[-300:]} {page.stderr[-300:]}")


def check_words(lab, report, port):
    wait_link(lab, 0, False, 20, [lab.first])
    neighbour = lab.neighbour()
    words = f"{neighbour.name} relays for n1"
    report.check_law(lab.first.daemon_status()["paths"]["port"] == port, "the relay hides the fault of the port")
    for node in lab.nodes:
        said = " ".join(diskhb(node, "status").stdout.split())
        report.check(said.startswith("degraded: n1 has ") and f"; {neighbour.name} relays its clients" in said, f"the status on {node.name}: {said}")
    for node in (lab.first, neighbour):
        report.check(words in node.log_text("/var/log/diskhbd.log"), f"the log of {node.name} does not name the relay")
        report.check(f'neighbour="{neighbour.name}",interface="eth0"}} 4' in diskhb(node, "metrics").stdout, f"the metrics of {node.name}")


def plain(lab, report):
    lab.set_up(say=lambda _: None)
    before = lab.first.log_text("/etc/diskhb/diskhb.toml")
    said = lab.change("--relay")
    report.check(all(words in said for words in ("ARP", "SAN", "protected:")) and lab.first.log_text(DROP_IN), f"the set-up: {said}")
    report.check("Nothing was changed" in lab.change("--relay"), "a second set-up changes something")
    serve(lab)
    ssh, streams, meter = open_ssh(lab), lab.streams(), Meter(lab)
    settle(lab, meter.stream)
    lab.capture_arp()
    expect_flow(report, streams, "a pulled cable", lambda: lab.cut("n1"))
    check_new_connections(lab, report)
    check_words(lab, report, "no_carrier")
    report.check(diskhb(lab.first, "setup", "--no-relay", "--local", "--apply").returncode != 0, "the relay was turned off while in use")
    expect_flow(report, streams, "its return", lab.heal)
    lab.wait_unrelayed()
    expect_flow(report, streams, "a port that drops all", lambda: lab.drop("n1", ""))
    check_words(lab, report, "gateway_lost")
    expect_flow(report, streams, "its return", lab.stop_dropping)
    expect_flow(report, streams, "a port that flaps", lambda: flap(lab))
    lab.wait_unrelayed()
    lab.check_arp_rate(report)
    report.check(ssh.communicate("still here", timeout=20)[0] == "still here", "ssh has broken")
    report.check(not streams.stop(), "connections have broken")
    meter.check_unshaken(report)
    try:
        wait_until(lambda: diskhb(lab.first, "status").stdout.startswith("protected"), 180, "the status", 3)
    except LabError as problem:
        raise LabError(f"{problem}: {diskhb(lab.first, 'status').stdout}") from problem
    lab.change("--no-relay")
    report.check(lab.first.log_text("/etc/diskhb/diskhb.toml") == before and not lab.first.log_text(DROP_IN), "--no-relay leaves something")
    lab.cut("n1")
    time.sleep(2)
    report.check(not relayed(lab.first), "the relay is still on")


def prepare(lab):
    harden(lab)
    for node in lab.nodes:
        node.run(["sh", "-ec", KEEP_ADDRESSES])
        start_networkd(node, ROUTER[0])


def hardened(lab, report):
    for host in (*lab.nodes, lab.campus.near, lab.campus.far):
        host.run(["ethtool", "-K", "eth0", "tx", "off", "rx", "off", "gro", "on"])
    lab.set_up(lambda _: None, ["--relay"])
    streams = lab.streams()
    settle(lab)
    expect_flow(report, streams, "a port that drops all", lambda: lab.drop("n1", ""))
    expect_flow(report, streams, "its return", lab.stop_dropping)
    expect_flow(report, streams, "a pulled cable", lambda: lab.cut("n1"))
    report.check(f"{OWN}/24" in output(lab.first, "ip", "address"), "networkd has taken the address")
    expect_flow(report, streams, "its return", lab.heal)
    report.check(not streams.stop(), "connections have broken")
    report.check("InCsumErrors" not in output(lab.first, "nstat", "-as"), "packets were damaged")


def control(lab, report):
    streams = lab.streams()
    for what, fault, repair in (("a pulled cable", lambda: lab.cut("n1"), lab.heal), ("a silent port", lambda: lab.drop("n1", ""), lab.stop_dropping)):
        fault()
        time.sleep(10)
        expect_flow(report, streams, f"{what} for 10 s", repair)


def idle_rates(lab):
    """Packets on the network and requests to the volume of all nodes, in a second."""
    def counts():
        return (sum(json.loads(output(node, "ip", "-s", "-json", "link", "show", "eth0"))[0]["stats64"]["tx"]["packets"] for node in lab.nodes),
                sum(count for node in lab.nodes for name, count in node.ring_counters().items() if name.endswith(("_reads", "_writes"))))
    time.sleep(20)
    before = counts()
    time.sleep(30)
    return [round((now - then) / 30, 1) for then, now in zip(before, counts())]


def healthy(lab, report):
    lab.set_up(say=lambda _: None)
    report.measured("healthy: packets and requests a second, without the relay", idle_rates(lab))
    lab.change("--relay")
    report.measured("with it", idle_rates(lab))
    report.check(not any(node.daemon_status()["relay"]["packets_sent"] for node in lab.nodes), "a healthy node was relayed")


def slow_third(lab, report):
    lab.set_up(lambda _: None, ["--relay"])
    lab.cut("n1")
    third = next(node for node in lab.nodes[1:] if node is not lab.neighbour())
    meter = Meter(lab)
    lab.campus.far.popen(["iperf3", "--server"], stdout=subprocess.DEVNULL)
    for delay_ms in (1, 15, 40):
        lab.volume.set_delay(third, delay_ms)
        meter.run_until(time.monotonic() + 1)
        lapped = third.ring_counters()["lost_lapped"]
        done = json.loads(lab.first.run(["iperf3", "--client", FAR[0], "--time", "10", "--parallel", "4", "--json"]).stdout)
        rate = done["end"]["sum_received"]["bits_per_second"] / 8e6
        missed = third.ring_counters()["lost_lapped"] - lapped
        report.measured(f"{delay_ms} ms: MB/s, and the frames that {third.name} has missed", [round(rate), missed])
        # A machine that stalls can lap it once.
        report.check(missed < 1000, f"with {delay_ms} ms, the stream has overwritten {missed} frames")
        report.check(rate > 1, f"the stream has only {rate:.1f} MB/s")
        report.check("loses too many packets" not in lab.first.log_text("/var/log/diskhbd.log"), f"with {delay_ms} ms, the stream has overloaded the relay")
    meter.check_unshaken(report)


case = {each.__name__: each for each in (plain, control, hardened, healthy, slow_third)}[(sys.argv + ["plain"])[2]]
run("_".join(["relay", *sys.argv[1:]]), case, kind=RelayLab, nodes=int(sys.argv[1]), has_faults=True, at_start=prepare if case is hardened else None,
    **({"volume_bytes": int(sys.argv[3]) << 20} if sys.argv[3:] else {}))
