"""A CA that the nodes and every Asterisk trust."""

import shutil
import subprocess

NEW = ["openssl", "req", "-x509", "-days", "90", "-nodes", "-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:prime256v1"]


class Authority:
    def __init__(self, folder):
        self.certificate, self.key = folder / "ca.pem", folder / "ca-key.pem"
        create("test CA", self.certificate, self.key)

    def issue(self, folder, *names):
        """Writes cert.pem, key.pem and ca.pem. A name is `DNS:HOST` or `IP:ADDRESS`."""
        folder.mkdir(parents=True, exist_ok=True)
        signer = ["-CA", self.certificate, "-CAkey", self.key]
        extensions = ["-addext", "basicConstraints=CA:FALSE", "-addext", f"subjectAltName={','.join(names)}"]
        create(names[0].partition(":")[2], folder / "cert.pem", folder / "key.pem", *signer, *extensions)
        shutil.copy(self.certificate, folder)


def create(subject, certificate, key, *options):
    files = ["-out", certificate, "-keyout", key]
    subprocess.run([*NEW, "-subj", f"/CN={subject}", *files, *options], check=True, capture_output=True)
