"""Waiting for conditions, and the lines of results."""

import asyncio
import time
from contextlib import contextmanager

# Below the 32 s after which SIP gives up a transaction, so that no check passes by way of a timeout.
LIMIT_S = 15


class Failure(Exception):
    """What was expected has not happened."""


def expect(condition, complaint):
    if not condition:
        raise Failure(complaint)


async def until(condition, complaint, limit_s=LIMIT_S):
    """Returns the first true value of `condition()`."""
    deadline = time.monotonic() + limit_s
    while not (value := condition()):
        expect(time.monotonic() < deadline, f"{complaint} within {limit_s} s")
        await asyncio.sleep(0.1)
    return value


async def together(steps):
    """Runs the steps at the same time. Raises the first failure only when all have ended."""
    results = await asyncio.gather(*steps, return_exceptions=True)
    for result in results:
        if isinstance(result, BaseException):
            raise result
    return results


class Report:
    def __init__(self):
        self.scenario = ""
        self.passed = self.failed = 0

    @contextmanager
    def guard(self, name):
        """Reports a failure of the block, and goes on after it."""
        try:
            yield
        except Failure as failure:
            self.failed += 1
            print(f"FAILED {self.scenario}: {name}: {failure}")

    @contextmanager
    def check(self, name):
        """Like `guard`, but also reports a success."""
        with self.guard(name):
            yield
            self.passed += 1
            print(f"ok     {self.scenario}: {name}")
