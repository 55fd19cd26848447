"""Three offices of different styles, whose files are in conf/import-*, and their everyday calls."""

from dataclasses import dataclass

CARRIER, ANSWERED, REFUSED = "carrier", "answered", "refused"


@dataclass
class Call:
    """A result is the logins that ring and the numbers that the carrier gets, or else ANSWERED or REFUSED."""

    caller: str
    number: str
    result: str
    keys: str = ""
    # If Tandem differs: its result, and the source and the words of the report's line that says so.
    difference: tuple[str, str, str] | None = None

    @property
    def name(self):
        return f"{self.caller} calls {self.number}" + (f" and presses {self.keys}" if self.keys else "")


@dataclass
class Office:
    folder: str
    country: str
    logins: list[str]
    # Emergency calls are last: for an hour, Tandem sends calls to the presented DID back to their caller.
    calls: list[Call]


PLAIN = Office(
    "import-plain",
    "44",
    ["201", "202", "203", "204", "5001"],
    [
        Call("201", "202", "202"),
        Call("201", "205", "5001"),
        Call("203", "0", "201"),
        Call("201", "600", "202 5001"),
        Call("201", "700", "202 203"),
        Call("201", "800", ANSWERED),
        Call("201", "07700900123", "07700900123"),
        Call("201", "0033123456789", "0033123456789"),
        Call("204", "07700900123", REFUSED),
        Call(CARRIER, "02079460102", "202"),
        Call(CARRIER, "02079460100", "202 5001", keys="1"),
        Call(CARRIER, "02079460100", "202 203", keys="3"),
        Call(CARRIER, "02079460100", "203", keys="203"),
        Call(CARRIER, "02079460100", "201"),
        Call("201", "999", "999"),
        Call("204", "999", "999"),
    ],
)
SUBROUTINES = Office(
    "import-subroutines",
    "1",
    ["ann", "bob", "cat"],
    [
        Call("ann", "23", "cat"),
        Call("cat", "21", "ann bob"),
        Call("ann", "913125550123", "+13125550123"),
        Call("ann", "93125550123", "+13125550123"),
        Call("cat", "913125550123", REFUSED),
        Call("cat", "912125550123", "+12125550123"),
        Call("ann", "901133123456789", ANSWERED, difference=(REFUSED, "_011.@outside", "Authenticate")),
        Call(CARRIER, "+12125550100", "ann bob"),
        Call(CARRIER, "+12125550101", "+13125550199 cat"),
        Call("ann", "9911", "911"),
        Call("cat", "911", "911"),
    ],
)
USERS = Office(
    "import-users",
    "49",
    ["10", "11", "12"],
    [
        Call("11", "10", "10"),
        Call("10", "11", "11"),
        Call("10", "42", REFUSED),
        Call("10", "50", "11 12"),
        Call("10", "00891234567", "49891234567"),
        Call("10", "00033123456789", "33123456789"),
        Call(CARRIER, "49301234560", "10"),
        Call(CARRIER, "493012345612", "12"),
        Call(CARRIER, "493012345619", REFUSED),
        Call("10", "112", "112"),
    ],
)
