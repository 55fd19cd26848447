"""The part `backup`: set-up times during `tandem backup` to the nodes' disk, and without one."""

import os
import struct
import time
import urllib.request

from generator import Load, Phones
from lab_cluster import LabCluster, running_cluster
from link import connected
from network import NODES
from results import Bench, Invalid, say
from run import Window, backup, ramp_up, setup_times
from samples import Sampler

TENANTS = 200
CALLS_PER_S = 50
# A backup of a few hundred MB ends before the kernel writes much of it back, and would show no stall.
FILES = 160
FILE_BYTES = 7_000_000
REST_S = 1


def noise() -> bytes:
    """A WAV file of G.711 that neither compresses nor equals another."""
    mu_law = struct.pack("<HHIIHH", 7, 1, 8000, 8000, 1, 8)
    chunks = [(b"fmt ", mu_law), (b"data", os.urandom(FILE_BYTES))]
    body = b"WAVE" + b"".join(name + struct.pack("<I", len(data)) + data for name, data in chunks)
    return b"RIFF" + struct.pack("<I", len(body)) + body


def upload_noise(cluster: LabCluster, tenant: str) -> None:
    headers = {"Authorization": f"Bearer {cluster.token}", "Content-Type": "audio/wav"}
    url = f"{cluster.url(1)}/v1/tenants/{tenant}/objects/noise"
    request = urllib.request.Request(url, noise(), headers, method="PUT")
    cluster.retry(lambda: [cluster.opener.open(request, timeout=60).close()])


def upload_audio(cluster: LabCluster, files: int) -> None:
    for nth in range(files):
        upload_noise(cluster, f"t{nth}")
    # The copies to the other nodes must not fall into the first backup.
    folders = [cluster.folder / f"n{node}/data/files" for node in NODES]
    cluster.retry(lambda: all(len(list(folder.iterdir())) >= files for folder in folders))


def rest() -> None:
    """Keeps the writes of one phase out of the next."""
    os.sync()
    time.sleep(REST_S)


def alternate(bench: Bench, cluster: LabCluster) -> dict[str, list[Window]]:
    """Each round has a backup, and at least as long without one."""
    windows: dict[str, list[Window]] = {"during": [], "without": []}
    for _ in range(bench.rounds):
        rest()
        if not (during := backup(cluster)):
            raise Invalid("the backup failed")
        bench.note("backup/seconds", seconds := during[0][1] - during[0][0])
        rest()
        began = time.time()
        time.sleep(max(seconds, bench.window_s))
        windows["during"] += during
        windows["without"].append((began, time.time()))
    return windows


def measure(bench: Bench) -> None:
    files = bench.scaled(FILES)
    load = Load(
        bench.scaled(TENANTS), phones=2, subscriptions=0, tls_phones=0, calls=bench.scaled(CALLS_PER_S), call_s=1
    )
    with connected() as link, running_cluster(bench, link) as cluster:
        cluster.add_tenants(load.tenants, load.phones)
        say(f"uploading {files} audio files")
        upload_audio(cluster, files)
        with Phones(cluster, load) as phones:
            ramp_up(phones, Sampler(cluster, cluster.folder / "samples.jsonl"), phones.is_ready)
            phones.start_calls()
            say("calls during backups and between them")
            windows = alternate(bench, cluster)
            calls = phones.end()["totals"]["calls"]
    bench.note("backup/mb", files * FILE_BYTES / 1e6)
    bench.note("backup/failed", sum(calls["failures"].values()))
    # One backup has too few calls for a p99, so the rounds are pooled.
    for phase, figures in setup_times(phones.setups, windows).items():
        for name, value in figures.items():
            bench.note(f"backup/{phase}/{name}", value)
    bench.note_ratio("backup/ratio", "backup/during/p99", "backup/without/p99")
