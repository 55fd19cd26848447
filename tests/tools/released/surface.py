"""Prints everything that users of a build can rely on, one entry per line.

Usage: surface.py BINARY SOURCE_TREE LOOPBACK_ADDRESS

Routes, JSON fields and apply-file keys come from the OpenAPI document of a running node, commands and flags from
`--help`, and the keys of tandem.toml from the parser's errors. Events and metrics come from the source, because a node
shows only those that have occurred. tests/e2e/upgrade/surface.rs compares the output with
tests/data/released/surface.txt.
"""

import re
import subprocess
import sys
import tempfile
from collections.abc import Iterator
from pathlib import Path
from typing import Any

from single_node import Node

SOURCES = ["src", "actors/src", "cluster/src", "cluster/storage/src", "crates/*/src", "crates/api/*/src"]


def fields(schema: Any, schemas: Any, path: str = "", seen: tuple[str, ...] = ()) -> Iterator[str]:
    """The paths of a schema's fields and enum values. `*` stands for any key of a map."""
    if not isinstance(schema, dict):
        return
    if (name := schema.get("$ref")) and name not in seen:
        yield from fields(schemas[name.rpartition("/")[2]], schemas, path, (*seen, name))
    for value in schema.get("enum", []):
        yield f"{path} = {value}"
    for part in schema.get("oneOf", []) + schema.get("anyOf", []) + schema.get("allOf", []):
        yield from fields(part, schemas, path, seen)
    for key, value in schema.get("properties", {}).items():
        yield f"{path}.{key}"
        yield from fields(value, schemas, f"{path}.{key}", seen)
    yield from fields(schema.get("items"), schemas, f"{path}[]", seen)
    yield from fields(schema.get("additionalProperties"), schemas, f"{path}.*", seen)


def operation_entries(route: str, operation: Any, schemas: Any) -> Iterator[str]:
    yield f"route {route}"
    for parameter in operation.get("parameters", []):
        if parameter["in"] != "path":
            entry = f"{parameter['in']} {route} {parameter['name']}"
            yield entry
            yield from (entry + field for field in fields(parameter.get("schema"), schemas))
    request = "apply" if route == "POST /v1/config" else f"request {route}"
    bodies = [(request, operation.get("requestBody", {}))]
    for status, response in operation.get("responses", {}).items():
        bodies.append(("problem" if status == "default" else f"response {route}", response))
    for prefix, body in bodies:
        for content in body.get("content", {}).values():
            yield from (f"{prefix} {field}" for field in fields(content.get("schema"), schemas))


def http_api(node: Node) -> Iterator[str]:
    node.init()
    with node:
        document = node.json("/v1/openapi.json")
        samples = node.fetch("/metrics").decode()
    # The labels of this metric are not written next to its name in the source.
    for labels in re.findall(r"^tandem_api_requests_total\{(.*)\} ", samples, re.MULTILINE):
        yield from (f"metric tandem_api_requests_total {label}" for label in re.findall(r'(\w+)="', labels))
    # Generated clients name their classes after the schemas.
    yield from (f"schema {name}" for name in document["components"]["schemas"])
    for path, methods in document["paths"].items():
        for method, operation in methods.items():
            # Clients do not see the names of path parameters.
            route = f"{method.upper()} {re.sub(r'{[^}]*}', '{}', path)}"
            yield from operation_entries(route, operation, document["components"]["schemas"])


def commands(binary: Path, words: tuple[str, ...] = ()) -> Iterator[str]:
    text = subprocess.check_output([binary, *words, "-h"], text=True)
    command = " ".join(["command tandem", *words])
    yield command
    sections = dict(re.findall(r"^(\w+):\n((?:  .*\n)+)", text, re.MULTILINE))
    options = sections.get("Options", "") + sections.get("Arguments", "")
    for option in re.split(r"^ {2,6}(?=[-<\[])", options, flags=re.MULTILINE)[1:]:
        names = re.match(r"(?:(-\w), )?(--[\w-]+)|(-\w)", option)
        flags = [flag for flag in names.groups() if flag] if names else []
        yield from (f"{command} {flag}" for flag in flags if flag not in ("-h", "--help"))
        for values in re.findall(r"\[possible values: ([^\]]*)\]", option):
            yield from (" ".join([command, *flags[-1:], "=", value]) for value in values.split(", "))
        yield from (f"environment {name}" for name in re.findall(r"\[env: (\w+)=", option))
    for name in re.findall(r"^  ([a-z][\w-]*)", sections.get("Commands", ""), re.MULTILINE):
        if name != "help":
            yield from commands(binary, (*words, name))


def config_keys(binary: Path, file: Path, table: str = "") -> Iterator[str]:
    """The parser answers an unknown key with the list of known ones."""
    file.write_text(f"{table}no_such_key = 1\n")
    result = subprocess.run([binary, "cluster", "init", "--config", file], capture_output=True, text=True, check=False)
    for expected in re.findall(r"unknown field `no_such_key`, expected (.*)", result.stderr):
        for key in re.findall(r"`(\w+)`", expected):
            yield f"config {table}{key}"
            yield from config_keys(binary, file, f"{table}{key}.")


def sources(tree: Path) -> Iterator[str]:
    """The product's source files, without their unit tests and comments."""
    for folder in SOURCES:
        for file in tree.glob(f"{folder}/**/*.rs"):
            if file.name != "tests.rs":
                code = re.split(r"#\[cfg\(test\)\]\s*mod \w+ \{", file.read_text())[0]
                yield re.sub(r"^\s*//.*", "", code, flags=re.MULTILINE)


def events(code: str) -> Iterator[str]:
    for body in re.findall(r"fn name\(&self\) -> &'static str \{(.*?)\n    \}", code, re.DOTALL):
        yield from (f"event {name}" for name in re.findall(r'"([a-z]+\.[a-z_]+)"', body))
    yield from (f"event {name}" for name in re.findall(r'\.event\("(\w+)"\)', code))


def metrics(code: str) -> Iterator[str]:
    use = r'(?:\b(?:counter|gauge|histogram)!|Count::of)\(\s*"(tandem_\w+)"'
    parts = re.split(use, code)
    for name, rest in zip(parts[1::2], parts[2::2], strict=True):
        yield f"metric {name}"
        for labels in re.findall(r'"(\w+)" =>|\.by\(\s*"(\w+)"', rest.partition(";")[0]):
            yield f"metric {name} {''.join(labels)}"


def main() -> None:
    binary, tree, host = Path(sys.argv[1]), Path(sys.argv[2]), sys.argv[3]
    with tempfile.TemporaryDirectory() as folder:
        entries = {*http_api(Node(binary, Path(folder), host)), *config_keys(binary, Path(folder) / "probe.toml")}
    entries.update(commands(binary))
    for code in sources(tree):
        entries.update(events(code), metrics(code))
    print(*sorted(entries), sep="\n")


if __name__ == "__main__":
    main()
