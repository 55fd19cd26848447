"""`tandem trunks test` must find each habit at the right check, and pass once its remedy is applied."""

import asyncio
import json

from carrier import Carrier
from checks import Failure, expect, together
from habits import Habit
from testbed import Testbed

# The tests that run at a time, each on a trunk of its own. A test mostly waits.
LANES = 4
ALWAYS_RUN = (
    "connect",
    "post_dial_delay",
    "cancel",
    "caller_id",
    "privacy",
    "rate",
    "audio",
    "dtmf",
    "bye",
    "hold",
    "move",
)

Checks = dict[str, dict[str, str]]


async def run(names: list[str], bed: Testbed) -> None:
    lanes = asyncio.Semaphore(LANES)

    async def in_lane(carrier: Carrier) -> None:
        async with lanes:
            with bed.report.guard(f"{carrier.name}: the set-up"):
                await prove(bed, carrier, carrier.habits[0])

    await together(in_lane(bed.carriers[name]) for name in names or bed.carriers)


async def prove(bed: Testbed, carrier: Carrier, habit: Habit) -> None:
    if habit.remedy:
        [key] = habit.remedy
        async with bed.with_trunks([carrier], [carrier.trunk({})]):
            with bed.check(carrier, f"fails at {habit.check}, and advises {key}"):
                checks = await test(bed, carrier)
                check = checks.get(habit.check, {})
                expect(check.get("result") == "fail", f"{habit.check} does not fail; failures: {failures(checks)}")
                expect(key in (check.get("remedy") or ""), f"the remedy is: {check.get('remedy')}")
    async with bed.with_trunks([carrier], [carrier.trunk(habit.remedy)]):
        with bed.check(carrier, f"passes with {', '.join(habit.remedy) or 'the defaults'}"):
            checks = await test(bed, carrier)
            expect(not failures(checks), f"it fails: {failures(checks)}")
            wanted = filter(None, (*ALWAYS_RUN, habit.check))
            missing = [name for name in wanted if checks.get(name, {}).get("result") != "pass"]
            expect(not missing, f"it has not run {', '.join(missing)}")


async def test(bed: Testbed, carrier: Carrier) -> Checks:
    result = await bed.cluster.attempt("trunks", "test", carrier.name, "--did", carrier.did, "--quick", "-o", "json")
    carrier.proxies[0].log.with_name("test.json").write_text(result.stdout)
    try:
        listed = json.loads(result.stdout)["checks"]
    except (ValueError, KeyError) as error:
        raise Failure(f"the command prints no checks: {' '.join(result.stderr.split())}") from error
    # Of several checks with one name, a failed one counts.
    checks = {check["name"]: check for check in sorted(listed, key=lambda check: check["result"] == "fail")}
    expect(result.returncode == bool(failures(checks)), f"it exits {result.returncode} with {failures(checks)}")
    return checks


def failures(checks: Checks) -> list[str]:
    return [f"{name}: {check['detail']}" for name, check in checks.items() if check["result"] == "fail"]
