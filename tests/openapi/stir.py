"""The scenario for STIR/SHAKEN."""

import subprocess
import tempfile
from pathlib import Path

from client import Api

PKI_SCRIPT = Path(__file__).parent / "../e2e/integrations/stir/pki.sh"


def profile(api: Api) -> None:
    with tempfile.TemporaryDirectory() as folder:
        subprocess.run([PKI_SCRIPT, folder], check=True, capture_output=True)
        certificate, key = (Path(folder, name).read_text() for name in ("own.pem", "own.key"))
    body = {"certificate": certificate, "private_key": key, "public_url": "http://127.0.0.1:9"}
    api.call("put_stir_shaken_key", "us", body=body)
    assert api.items("get_stir_shaken")
    file = api.call("get_stir_shaken_key", "us")["x5u"].rsplit("/", 1)[1]
    api.call("get_stir_certificates_file", file)
    api.call("delete_stir_shaken_key", "us")
