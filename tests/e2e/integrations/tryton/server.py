"""A Tryton server on SQLite, with one party: `server.py FOLDER create KEY | serve HOST:PORT | notes`."""

import json
import os
import sqlite3
import subprocess
import sys
from pathlib import Path

PROGRAMS = Path(sys.executable).parent


def create(folder: Path, key: str) -> None:
    """Makes the database, the party and an application key for the administrator."""
    (folder / "crm.sqlite").touch()
    (folder / "password").write_text("plum-kettle-47")
    admin = [PROGRAMS / "trytond-admin", "-d", "crm", "-u", "party", "--activate-dependencies", "--email", "a@b.c"]
    subprocess.run(admin, check=True, env=os.environ | {"TRYTONPASSFILE": str(folder / "password")})
    # Tryton reads its configuration when it is imported.
    from trytond.pool import Pool
    from trytond.transaction import Transaction

    pool = Pool("crm")
    pool.init()
    with Transaction().start("crm", 1):
        phone = {"type": "phone", "value": "+44 20 7946 0321"}
        pool.get("party.party").create([{"name": "Dana Reyes", "contact_mechanisms": [("create", [phone])]}])
        applications = pool.get("res.user.application")
        [application] = applications.create([{"application": "rest", "user": 1}])
        applications.write([application], {"key": key, "state": "validated"})


def main(folder: str, command: str, argument: str = "") -> None:
    os.environ |= {"TRYTOND_DATABASE__URI": "sqlite://", "TRYTOND_DATABASE__PATH": folder}
    if command == "create":
        create(Path(folder), argument)
    elif command == "serve":
        os.environ["TRYTOND_WEB__LISTEN"] = argument
        os.execv(PROGRAMS / "trytond", ["trytond", "-d", "crm"])
    else:
        notes = sqlite3.connect(Path(folder) / "crm.sqlite").execute("SELECT message FROM ir_note ORDER BY id")
        print(json.dumps([message for (message,) in notes]))


if __name__ == "__main__":
    main(*sys.argv[1:])
