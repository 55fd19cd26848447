"""The console, the API and all links behind nginx or HAProxy."""

import email
import email.policy
import itertools
import json
import re
import socket
import time
from collections.abc import Callable
from functools import partial

from checks import Failure, expect, together, until
from lab import PASSWORD
from network import NODES
from softphone import Softphone
from stage import OIDC_ADDRESS, OIDC_PORT, PUBLIC_URL, ROOT, TARGET, WEB_HOST, WEB_SOURCE, Stage, listens
from web import Browser, Client, DirectClient

from demo import LOOPBACKS

MAIL_PORT = 2525
FORGED = "203.0.113.9"
FORGERIES = [
    {"X-Forwarded-For": FORGED},
    {"Forwarded": f"for={FORGED}"},
    {"X-Forwarded-For": FORGED, "Forwarded": f"for={FORGED}"},
]
ONCE = {"extension": "103", "once": True}
EVENT_STREAM = {"Accept": "text/event-stream"}
WEBSOCKET = {
    "Connection": "Upgrade",
    "Upgrade": "websocket",
    "Sec-WebSocket-Version": "13",
    "Sec-WebSocket-Key": "dGhlIHNhbXBsZSBub25jZQ==",
    "Sec-WebSocket-Protocol": "sip",
}
SIGNUP_PAGE = {
    "name": "main",
    "sip_domain": "sip.provider.example",
    "currency": "GBP",
    "dial_rules": {"country": "44", "international": "00", "national": "0", "emergency": ["999"]},
    "account": {"rate_deck": "retail", "credit_limit": "100.00"},
}


def places(stage: Stage) -> dict[str, object]:
    nodes = {f"10.0.0.{number}:": f"{address}:" for number, address in enumerate(LOOPBACKS.values(), 1)}
    return {**nodes, "/etc/ssl/pbx": stage.folder, "/etc/ssl/certs/ca-certificates.crt": stage.authority.certificate}


def start_nginx(stage: Stage) -> None:
    site = stage.configuration("nginx.conf", places(stage))
    kinds = ("client_body", "proxy", "fastcgi", "uwsgi", "scgi")
    paths = "".join(f"{kind}_temp_path {stage.folder};" for kind in kinds)
    main = stage.folder / "main.conf"
    main.write_text(f"""daemon off; user root; pid {stage.folder}/nginx.pid; events {{}}
        http {{ access_log {stage.folder}/access.log; {paths} include {site}; }}""")
    stage.start("nginx.log", "nginx", "-e", "stderr", "-c", main)


def start_haproxy(stage: Stage) -> None:
    (stage.folder / "both.pem").write_text("".join((stage.folder / f).read_text() for f in ("cert.pem", "key.pem")))
    file = stage.configuration("haproxy.cfg", places(stage))
    stage.start("haproxy.log", "haproxy", "-db", "-f", file)


async def run(start_proxy: Callable[[Stage], None], stage: Stage) -> None:
    stage.authority.issue(stage.folder, f"DNS:{WEB_HOST}")
    start_proxy(stage)
    site = Site(stage)
    await site.open()
    for name, steps in {
        "the session's cookie is Secure, and /metrics is closed": site.cookie,
        "the audit log has the client's address, and no forged one": site.audit,
        "the login limit counts each client by itself, whatever it forges": site.login_limit,
        "a login link and provisioning have the public URL": site.provisioning,
        "invitations and resets have the public URL": site.password_links,
        "a sign-up and the notice of its order have the public URL": site.sign_up,
        "a line test has the public URL": site.line_test,
        "an event passes at once": site.event,
        "browser phones avoid a drained node": site.drain,
    }.items():
        with stage.report.check(name):
            await steps()
    await Desk(site).work()


class Site:
    def __init__(self, stage: Stage) -> None:
        self.stage, self.client = stage, Client(stage)
        self.ann, self.operator, self.ben = (f"{name}@{stage.domain}" for name in ("ann", "operator", "ben"))
        self.tenant, self.mails = f"/v1/tenants/{stage.tenant}", stage.folder / "mails"

    async def open(self) -> None:
        stage = self.stage
        self.mails.mkdir()
        stage.start("mail.log", "/usr/bin/python3", ROOT / "tests/data/mail_server.py", str(MAIL_PORT), self.mails)
        callback = f"{PUBLIC_URL}/sso/{stage.tenant}/staff"
        stage.start("oidc.log", "node", TARGET / "oidc/server.mjs", OIDC_ADDRESS, str(OIDC_PORT), callback)
        ports = (443, MAIL_PORT, OIDC_PORT)
        await until(lambda: all(listens(f":{port}") for port in ports), f"not all of the ports {ports} are open")
        await stage.cluster.apply(
            inner_networks=[{"network": f"{OIDC_ADDRESS}/32"}],
            mail_relays=[{"name": "main", "server": f"smtp://127.0.0.1:{MAIL_PORT}", "from": "pbx@provider.example"}],
            users=[{"email": self.operator, "role": "operator", "password": PASSWORD}],
            rate_decks=[{"name": "retail", "currency": "GBP", "rates": [{"prefix": "+44", "per_minute": "0.01"}]}],
            plans=[{"name": "office", "title": "Office", "public": True, "currency": "GBP", "monthly": "10.00"}],
            signup_pages=[SIGNUP_PAGE],
        )
        issuer = {"issuer": f"http://{OIDC_ADDRESS}:{OIDC_PORT}", "client_secret": "a secret: 100% + more"}
        await stage.add_tenant(
            range(101, 104),
            users=[
                {"email": self.ann, "role": "tenant_admin", "password": PASSWORD, "extension": "101"},
                {"email": self.ben, "role": "user", "password": PASSWORD},
            ],
            identity_providers=[{"name": "staff", "label": "Staff", "client_id": "RS256", **issuer}],
        )

    async def cookie(self) -> None:
        """The second client is a proxy that speaks plain HTTP to its node."""
        plain = DirectClient(self.stage, WEB_SOURCE)
        for client, headers in [(self.client, {}), (plain, {"X-Forwarded-Proto": "https"})]:
            response = client.send("/v1/session", {"email": self.ann, "password": PASSWORD}, headers)
            cookies = response.headers.get_all("Set-Cookie", [])
            expect(cookies and all("; Secure" in cookie for cookie in cookies), f"{response.status} with {cookies}")
        expect(self.client.send("/metrics").status == 404, "/metrics is open")

    async def audit(self) -> None:
        def addresses(token: str) -> set[str]:
            return {one["address"] for one in self.stage.cluster.items("audit") if token in one["action"]}

        for client in (Client(self.stage), DirectClient(self.stage, "127.0.0.8")):
            for headers in [{}, *FORGERIES]:
                token = client.as_operator("/v1/tokens", {"tenant": self.stage.tenant, **ONCE}, headers)
                found = await until(partial(addresses, token["id"]), "no audit record")
                expect(found == {client.address}, f"with {headers}, {client.address} is recorded as {found}")

    async def login_limit(self) -> None:
        thief, neighbour = Client(self.stage), Client(self.stage)
        serials = itertools.count(1)

        def backoff_s() -> int:
            forged = f"203.0.113.{next(serials)}"
            headers = {"X-Forwarded-For": forged, "Forwarded": f"for={forged}"}
            response = thief.send("/v1/session", {"email": self.ben, "password": "a-wrong-password"}, headers)
            return int(response.headers.get("Retry-After", 0))

        # The limits of a whole account start at 100 failures, which take longer than this wait.
        await until(lambda: backoff_s() >= 3, "the thief is not held back", 12)
        # The proxy may give the neighbour another node, whose count is its own. So each node is asked too.
        for address in LOOPBACKS.values():
            proxy = DirectClient(self.stage, WEB_SOURCE, address)
            proxy.read("/v1/session", {"email": self.ben, "password": PASSWORD}, {"X-Forwarded-For": neighbour.address})
        neighbour.read("/v1/session", {"email": self.ben, "password": PASSWORD})

    async def provisioning(self) -> None:
        link = self.client.as_operator("/v1/tokens", {"tenant": self.stage.tenant, **ONCE})["url"]
        expect(link.startswith(f"{PUBLIC_URL}/#link="), f"the login link is {link}")
        mac = f"0015{socket.inet_aton(self.client.address).hex()}"
        device = {"mac": mac, "vendor": "yealink", "model": "t54w", "extension": "103"}
        await self.stage.cluster.apply(tenants=[{"name": self.stage.tenant, "devices": [device]}])
        link = self.client.as_operator("/v1/tokens", {"tenant": self.stage.tenant, "provisioning": True})["url"]
        urls = public_urls(self.client.read(f"{link}{mac}.cfg"))
        own = [url for url in urls if url.endswith("/")]
        expect(own, f"the file has no URL of its own among {urls}")
        public_urls(self.client.read(f"{own[0]}{mac}.cfg"))

    async def link_in_mail(self, recipient: str, marker: str) -> str:
        """Waits for a new mail whose link has the marker, and returns the rest of that link."""

        def take() -> str | None:
            for file in self.mails.glob("*.eml"):
                mail = email.message_from_bytes(file.read_bytes(), policy=email.policy.default)
                text = "\n".join(part.get_content() for part in mail.walk() if "text/" in part.get_content_type())
                if recipient in mail["To"] and marker in text:
                    file.rename(file.with_suffix(".read"))
                    return text
            return None

        urls = public_urls(await until(take, f"no mail to {recipient} with {marker}"))
        return next(url.partition(marker)[2] for url in urls if marker in url)

    async def password_links(self) -> None:
        for recipient, users in [(self.ben, f"{self.tenant}/users"), (self.operator, "/v1/users")]:
            self.client.as_operator(f"{users}/{recipient}/invitation", {})
            await self.link_in_mail(recipient, "#reset=")
            self.client.read("/v1/session/password-reset", {"email": recipient})
            secret = await self.link_in_mail(recipient, "#reset=")
            self.client.read("/v1/session/password-reset/confirm", {"token": secret, "password": PASSWORD})

    async def sign_up(self) -> None:
        customer = f"owner@{self.stage.tenant}-bakery.example"
        request = {"company": f"{self.stage.tenant} bakery", "name": "Cy", "email": customer, "plan": "office"}
        address = {"street": "2 Main Street", "city": "London", "country": "GB"}
        self.client.read("/v1/signup", {**request, "address": address, "accepts_terms": True})
        secret = await self.link_in_mail(customer, "#confirm=")
        self.client.read("/v1/signup/confirm", {"token": secret, "password": PASSWORD})
        await self.link_in_mail(customer, "/orders/")

    async def line_test(self) -> None:
        self.client.read(self.client.as_operator("/v1/line-tests", {"name": "Bakery"})["url"])

    async def event(self) -> None:
        stream = self.client.send(f"{self.tenant}/events", None, self.client.authorization | EVENT_STREAM)
        await self.add_extension("190", "Streamed")
        deadline = time.monotonic() + 5
        lines = itertools.takewhile(lambda _: time.monotonic() < deadline, stream)
        try:
            expect(any(b"tenant.changed" in line for line in lines), "the stream does not bring the change in 5 s")
        except TimeoutError as error:
            raise Failure("the stream does not bring the change") from error
        finally:
            stream.close()

    async def add_extension(self, number: str, name: str) -> None:
        extension = {"number": number, "name": name, "password": PASSWORD}
        await self.stage.cluster.apply(tenants=[{"name": self.stage.tenant, "extensions": [extension]}])

    async def drain(self) -> None:
        def upgrades() -> set[int]:
            return {self.client.send("/sip", None, WEBSOCKET).status for _ in NODES}

        try:
            await self.stage.cluster.command("node", "drain", "n3", "--wait", "15")
            await until(lambda: upgrades() == {101}, "WebSockets still go to the drained node", 5)
        finally:
            await self.stage.cluster.command("node", "undrain", "n3")


class Desk:
    """Ann has the console and its phone. A softphone calls her."""

    def __init__(self, site: Site) -> None:
        self.site, self.stage = site, site.stage
        self.browser = Browser(self.stage, self.stage.machine())

    async def work(self) -> None:
        browser, check = self.browser, self.stage.report.check
        with check("the browser logs in by single sign-on"):
            await browser.do("open", url=f"{PUBLIC_URL}/?sso={self.stage.tenant}")
            await browser.do("click", name=f"Continue with Staff ({self.stage.tenant})")
            await browser.do("type", name="Account", text=f"1,{self.site.ann},true")
            await browser.do("click", name="Continue")
            await browser.do("follow", name="Extensions")
        with check("a page shows a change live, and the browser phone takes a call"):
            await self.follows_change("191")
            await self.takes_call("n1")
        for number, (node, survivor) in enumerate([("n1", "n2"), ("n2", "n3"), ("n3", "n1")], 192):
            async with self.stage.cluster.fault("kill", node):
                with check(f"without {node}, the page, its events and the phone go on"):
                    await self.follows_change(str(number))
                    await self.takes_call(survivor)
        with check("the page reloads"):
            await browser.do("reload")
            await browser.do("sees", text="Colleague 194")

    async def follows_change(self, number: str) -> None:
        await self.site.add_extension(number, f"Colleague {number}")
        await self.browser.do("sees", text=f"Colleague {number}")

    async def takes_call(self, node: str) -> None:
        def is_reachable() -> bool:
            bindings = (one for one in self.stage.items("registrations") if one["node"] != self.stage.cluster.faulty)
            return any(one["number"] == "101" and self.browser.address in json.dumps(one) for one in bindings)

        await until(is_reachable, "the browser phone is not registered with its own address")
        phone = Softphone(self.stage, "102", 1300, NODES[node], self.stage.machine())
        await phone.reaches("registration", "200")
        phone.send("dial", "101")
        await self.browser.do("click", name="Answer")
        await together([phone.hears(Browser.TONE), self.browser.hears(phone.hertz)])
        await self.browser.do("click", name="Hang up")
        await phone.reaches("call", "DISCON")
        phone.stop()


def public_urls(text: str) -> list[str]:
    """The URLs in a text, each of which must be at the public URL."""
    urls = re.findall(r"https?://[^\s\"<>]+", text)
    expect(all(url.startswith(PUBLIC_URL) for url in urls), f"not all of {urls} are at {PUBLIC_URL}")
    return urls
