"""One Asterisk process on a machine of its own. Its folder is its /etc/asterisk, and also gets its log."""

import shutil
from pathlib import Path

import process
from checks import expect, until
from sip_log import SipLog

CONF = Path(__file__).parent / "conf"
# `ip netns exec` gives each process its own mounts.
START = """
mount --bind "$2" "$1/etc/asterisk"
mount --bind /etc/resolv.conf "$1/etc/resolv.conf"
exec chroot "$1" /usr/sbin/asterisk -f >/dev/null
"""


class Asterisk:
    def __init__(self, root, folder, machine):
        self.root, self.folder, self.machine = root, folder, machine
        self.sip = SipLog(folder / "log")
        self.process = None

    async def start(self, *configurations):
        """Each configuration maps file names to texts, which are appended to the files of conf/common."""
        shutil.copytree(CONF / "common", self.folder, dirs_exist_ok=True)
        for configuration in configurations:
            for name, text in configuration.items():
                with (self.folder / name).open("a") as file:
                    file.write(f"\n{text}\n")
        log = self.folder / "log"
        log.touch()
        command = ["ip", "netns", "exec", self.machine.name, "sh", "-ec", START, "sh", self.root, self.folder]
        self.process = process.start(command, self.folder / "screen")
        await until(lambda: b"Asterisk Ready" in log.read_bytes() or self.process.poll() is not None, "no Asterisk", 60)
        expect(self.process.poll() is None, f"Asterisk has ended; see {self.folder}")

    def stop(self):
        if self.process:
            self.process.kill()
            self.process.wait()


def files(name):
    """The configuration in a folder of conf."""
    return {file.name: file.read_text() for file in (CONF / name).iterdir()}
