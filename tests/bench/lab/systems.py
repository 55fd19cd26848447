"""Starts Tandem or a peer with the same phones, and registers the called ones."""

import os
import shutil
import signal
import subprocess
import time
from collections.abc import Callable, Iterator
from contextlib import AbstractContextManager, ExitStack, contextmanager, suppress
from dataclasses import dataclass
from functools import partial
from pathlib import Path

import clocks
from lab_cluster import LabCluster, running_cluster
from link import AS_CHILD, Link, connected
from network import NODES, REPOSITORY, fixed_address
from phones import DOMAIN, FIRST_CALLER, Pairs
from results import Bench, Invalid
from tenants import PASSWORD

HOST = fixed_address(1)
RTPENGINE_CONTROL = "127.0.0.1:2223"
START_S_MAX = 60


@dataclass(frozen=True)
class Server:
    """`processes` are grouped by node. A peer is the one node n1."""

    processes: Callable[[], dict[str, list[int]]]
    cluster: LabCluster | None = None
    cdr_folder: Path | None = None

    def check_cdrs(self) -> None:
        """A peer that should write CDRs would do less work without them."""
        if self.cdr_folder and not any(file.stat().st_size for file in self.cdr_folder.iterdir()):
            raise Invalid(f"{self.cdr_folder} has no CDRs")


@contextmanager
def daemon(link: Link, log: Path, command: list[str], socket: str) -> Iterator[int]:
    """Runs a program in the servers' namespace, from when it has bound this UDP socket."""
    with log.open("w") as output:
        process = subprocess.Popen(
            [*AS_CHILD, *link.inside(), *command], stdin=subprocess.DEVNULL, stdout=output, stderr=output
        )
    try:
        limit = time.monotonic() + START_S_MAX
        while not subprocess.check_output([*link.inside(), "ss", "-Hlun", "src", socket]):
            if process.poll() is not None or time.monotonic() > limit:
                raise Invalid(f"it did not start; see {log}")
            time.sleep(0.1)
        yield process.pid
    finally:
        for pid in clocks.with_descendants(process.pid) if process.poll() is None else []:
            with suppress(ProcessLookupError):
                os.kill(pid, signal.SIGKILL)
        process.wait()


def numbers(pairs: int) -> range:
    return range(FIRST_CALLER, FIRST_CALLER + 2 * pairs)


@contextmanager
def tandem(bench: Bench, link: Link, pairs: int, kernel: str) -> Iterator[Server]:
    with running_cluster(bench, link, kernel) as cluster:
        extensions = [{"number": str(number), "password": PASSWORD} for number in numbers(pairs)]
        cluster.api(1, "/v1/config", {"tenants": [{"name": "bench", "domain": DOMAIN, "extensions": extensions}]})
        for node in NODES:
            cluster.api(node, "/v1/tenants?consistent=true&limit=1")
        yield Server(cluster.processes, cluster=cluster)


def rtpengine_command() -> list[str]:
    """Without `--delete-delay=0`, an ended call would keep its ports for 30 s."""
    flags = f"--config-file=none --table=-1 --interface={HOST} --listen-ng={RTPENGINE_CONTROL} --num-threads=2"
    flags += " --port-min=20000 --port-max=29999 --delete-delay=0 --foreground --log-stderr --log-level=3"
    return ["rtpengine", *flags.split()]


@contextmanager
def kamailio(bench: Bench, link: Link, _pairs: int, is_like: bool) -> Iterator[Server]:
    folder = bench.new_folder("kamailio")
    (folder / "cdrs").mkdir()
    config = (REPOSITORY / "tests/bench/kamailio.cfg").read_text()
    words = {"LISTEN": f"udp:{HOST}:5060", "REALM": DOMAIN, "PASSWORD": PASSWORD}
    for name, value in (words | {"RTPENGINE": f"udp:{RTPENGINE_CONTROL}", "CDRS": f"{folder}/cdrs"}).items():
        config = config.replace(f"@{name}@", value)
    (folder / "kamailio.cfg").write_text(config)
    command = ["kamailio", "-f", f"{folder}/kamailio.cfg", "-A", "LIKE_PEER" if is_like else "BARE", "-DD", "-E"]
    command += ["-m", "2048", "-M", "16", "-Y", str(folder), "-P", f"{folder}/kamailio.pid"]
    with ExitStack() as stack:
        roots = []
        if is_like:
            roots.append(stack.enter_context(daemon(link, folder / "rtp.log", rtpengine_command(), RTPENGINE_CONTROL)))
        roots.append(stack.enter_context(daemon(link, folder / "sip.log", command, f"{HOST}:5060")))
        yield Server(lambda: {"n1": clocks.with_descendants(*roots)}, cdr_folder=folder / "cdrs" if is_like else None)


@contextmanager
def asterisk(bench: Bench, link: Link, pairs: int) -> Iterator[Server]:
    if not (bench.asterisk / "usr/sbin/asterisk").exists():
        raise Invalid("Asterisk is not installed; run tests/tools/asterisk.sh")
    folder = bench.new_folder("asterisk")
    shutil.copytree(REPOSITORY / "tests/bench/asterisk", folder, dirs_exist_ok=True)
    (folder / "cdr-csv").mkdir()
    with (folder / "pjsip.conf").open("a") as config:
        config.write(f"\n[udp]\ntype = transport\nbind = {HOST}:5060\n")
        for number in numbers(pairs):
            config.write(f"[{number}](phone)\nauth = {number}\naors = {number}\n[{number}](one-contact)\n")
            config.write(f"[{number}]\ntype = auth\nusername = {number}\nrealm = {DOMAIN}\npassword = {PASSWORD}\n")
    script = 'mount --bind "$2" "$1/etc/asterisk" && exec chroot "$1" /usr/sbin/asterisk -f'
    command = ["unshare", "--mount", "sh", "-c", script, "sh", str(bench.asterisk), str(folder)]
    with daemon(link, folder / "screen.log", command, f"{HOST}:5060") as pid:
        yield Server(lambda: {"n1": [pid]}, cdr_folder=folder / "cdr-csv")


SYSTEMS: dict[str, Callable[[Bench, Link, int], AbstractContextManager[Server]]] = {
    "tandem": partial(tandem, kernel="auto"),
    "kernel": partial(tandem, kernel="on"),
    "userspace": partial(tandem, kernel="off"),
    "like": partial(kamailio, is_like=True),
    "bare": partial(kamailio, is_like=False),
    "asterisk": asterisk,
}


@contextmanager
def running(bench: Bench, name: str, pair_count: int) -> Iterator[tuple[Link, Server, Pairs]]:
    """A new system in new namespaces, so that nothing of the one before remains."""
    with connected() as link, SYSTEMS[name](bench, link, pair_count) as server:
        pairs = Pairs(bench.programs, pair_count)
        pairs.register_callees()
        yield link, server, pairs
