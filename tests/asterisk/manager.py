"""A client of the Asterisk Manager Interface (AMI)."""

import asyncio
import itertools
from collections import defaultdict

from checks import expect


class Manager:
    def __init__(self):
        self.events = defaultdict(list)
        self.responses, self.ids = {}, itertools.count()
        self.writer = self.reading = None

    async def connect(self, address):
        reader, self.writer = await asyncio.open_connection(address, 5038)
        await reader.readline()
        self.reading = asyncio.create_task(self.read(reader))
        await self.act("Login", Username="test", Secret="test")

    def close(self):
        if self.writer:
            self.reading.cancel()
            self.writer.close()

    async def act(self, action, **fields):
        identifier = str(next(self.ids))
        self.responses[identifier] = asyncio.get_running_loop().create_future()
        fields = {"Action": action, "ActionID": identifier, **fields}
        self.writer.write("".join(f"{key}: {value}\r\n" for key, value in fields.items()).encode() + b"\r\n")
        response = await asyncio.wait_for(self.responses[identifier], 30)
        expect(response["Response"] == "Success", f"{action}: {response.get('Message')}")
        return response

    async def read(self, reader):
        """Files each event under its name, and a UserEvent under the name that the dialplan gave it."""
        while True:
            lines = (await reader.readuntil(b"\r\n\r\n")).decode().splitlines()
            fields = dict(line.split(": ", 1) for line in lines if ": " in line)
            if "Event" in fields:
                self.events[fields.get("UserEvent", fields["Event"])].append(fields)
            else:
                self.responses[fields["ActionID"]].set_result(fields)
