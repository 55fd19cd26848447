#!/usr/bin/python3
"""A mail server for tests (Debian's python3-aiosmtpd): mail_server.py PORT FOLDER

Each mail that it takes becomes a file in the folder, in the order of their coming. While there is a file `refuse` in it, mails are refused
for now; while there is one called `forget`, a mail is taken, and the connection ends before that is said.
A file `reply` holds the answer to each mail. A file `login` holds the XOAUTH2 response that a client must send.
"""

import base64
import itertools
import signal
import sys
from pathlib import Path

from aiosmtpd.controller import Controller
from aiosmtpd.smtp import AuthResult

folder = Path(sys.argv[2])
numbers = itertools.count(1)


class Mails:
    async def auth_XOAUTH2(self, server, args):
        return AuthResult(success=base64.b64decode(args[1]) == (folder / "login").read_bytes(), handled=False)

    async def handle_DATA(self, server, session, envelope):
        if (folder / "login").exists() and not session.authenticated:
            return "530 5.7.0 log in first"
        if (folder / "reply").exists():
            return (folder / "reply").read_text()
        if (folder / "refuse").exists():
            return "451 4.3.0 not now"
        forgets = (folder / "forget").exists()
        written = folder / "new"
        written.write_bytes(envelope.content)
        written.rename(folder / f"{next(numbers)}.eml")
        if forgets:
            server.transport.abort()
        return "250 OK"


controller = Controller(Mails(), hostname="127.0.0.1", port=int(sys.argv[1]), auth_require_tls=False)
controller.start()
signal.sigwait([signal.SIGTERM, signal.SIGINT])
controller.stop()
