"""The clients of the reverse proxy: a scripted one, and Chromium."""

import asyncio
import http.client
import json
import ssl
import subprocess
from typing import Any

from checks import Failure, expect
from network import Machine, shell
from softphone import write_tone
from stage import OIDC_ADDRESS, OIDC_PORT, PUBLIC_URL, ROOT, WEB_ADDRESS, WEB_HOST, Stage

from demo import LOOPBACKS


class Client:
    """Has an address of its own."""

    def __init__(self, stage: Stage, address: str = "") -> None:
        self.address = address or stage.address()
        self.trust = ssl.create_default_context(cafile=stage.authority.certificate)
        self.authorization = {"Authorization": f"Bearer {stage.cluster.token}"}

    def connect(self) -> http.client.HTTPConnection:
        return http.client.HTTPSConnection(WEB_HOST, timeout=10, source_address=(self.address, 0), context=self.trust)

    def send(self, url: str, body: object = None, headers: dict[str, str] | None = None) -> http.client.HTTPResponse:
        """A GET, or with a body a POST. `url` is a path, or starts with the public URL."""
        path = url.removeprefix(PUBLIC_URL)
        expect(path.startswith("/"), f"{url} is not at {PUBLIC_URL}")
        method, text = ("GET", None) if body is None else ("POST", json.dumps(body))
        connection = self.connect()
        try:
            connection.request(method, path, text, {"Content-Type": "application/json", **(headers or {})})
            return connection.getresponse()
        except (OSError, http.client.HTTPException) as error:
            raise Failure(f"{method} {path}: {error}") from error

    def read(self, url: str, body: object = None, headers: dict[str, str] | None = None) -> str:
        response = self.send(url, body, headers)
        text = response.read().decode()
        expect(response.status < 300, f"{url} answers {response.status}: {text[:300]}")
        return text

    def as_operator(self, path: str, body: object = None, headers: dict[str, str] | None = None) -> Any:
        return json.loads(self.read(path, body, self.authorization | (headers or {})))


class DirectClient(Client):
    """Reaches a node past the proxy, in plain HTTP from a loopback address."""

    def __init__(self, stage: Stage, address: str, node: str = LOOPBACKS["n1"]) -> None:
        super().__init__(stage, address)
        self.node = node

    def connect(self) -> http.client.HTTPConnection:
        return http.client.HTTPConnection(self.node, 8080, timeout=10, source_address=(self.address, 0))


class Browser:
    """Chromium, with the commands of console/tests/driver.mjs. Only its media can go past the proxy's address."""

    TONE = 500

    def __init__(self, stage: Stage, machine: Machine) -> None:
        self.address, tone = machine.address, stage.folder / "tone.wav"
        write_tone(tone, self.TONE)
        rule = f"type filter hook output priority filter; oifname wan ip daddr != {WEB_ADDRESS} ip protocol tcp drop;"
        shell(f"ip netns exec {machine.name} nft 'table ip only_proxy {{ chain output {{ {rule} }}; }}'")
        # Chromium aborts its requests when the link-local address comes up.
        shell(f"ip netns exec {machine.name} sh -c 'echo 1 >/proc/sys/net/ipv6/conf/wan/disable_ipv6'")
        command = ["node", ROOT / "console/tests/driver.mjs", tone, "--ignore-certificate-errors", "--no-proxy-server"]
        command.append(f"--host-resolver-rules=MAP {OIDC_ADDRESS}:{OIDC_PORT} {WEB_ADDRESS}:{OIDC_PORT}")
        self.process = stage.start("browser.log", *command, on=machine, stdout=subprocess.PIPE)
        stage.cleanup.callback(self.close)

    def close(self) -> None:
        """Chromium has a process group of its own, so the driver must end it."""
        self.process.communicate(timeout=30)

    async def do(self, command: str, **arguments: object) -> Any:
        print(json.dumps({"do": command, **arguments}), file=self.process.stdin)
        line = await asyncio.to_thread(self.process.stdout.readline)
        expect(line, "the browser has ended")
        result = json.loads(line)
        expect("error" not in result, f"{command} {arguments}: {' '.join(result.get('error', '').split())[:900]}")
        return result["value"]

    async def hears(self, hertz: int) -> None:
        for _ in range(150):
            if abs(await self.do("tone") - hertz) < 20:
                return
            await asyncio.sleep(0.1)
        raise Failure(f"the browser does not hear {hertz} Hz")
