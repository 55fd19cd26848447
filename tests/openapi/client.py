"""Calls operations through the generated client, and checks each response against the OpenAPI document."""

import importlib
import io
import json
import time
import typing
from collections.abc import Callable
from pathlib import Path
from types import ModuleType
from typing import Any

import attrs
import httpx
import schemathesis
import tandem_client
from tandem_client.models import Problem
from tandem_client.types import UNSET, File

Json = dict[str, Any]
# The limit for a request or a condition. Only a fault reaches it.
PATIENCE_S = 120


class Api:
    def __init__(self, url: str, token: str, document: Path) -> None:
        self.url, self.token = url, token
        self.document: Json = json.loads(document.read_text())
        self.operations: dict[str, Json] = {
            operation["operationId"]: operation | {"path": path}
            for path, item in self.document["paths"].items()
            for operation in item.values()
        }
        self.called: set[str] = set()
        self.failures: list[str] = []
        self._schema = schemathesis.openapi.from_path(document)
        self._modules = {file.stem: file.parent.name for file in Path(tandem_client.__path__[0]).glob("api/*/*.py")}
        self._responses: list[httpx.Response] = []
        self.client = self.client_with(token=token)

    def client_with(self, token: str | None = None) -> tandem_client.Client | tandem_client.AuthenticatedClient:
        """Returns a new client. It keeps the cookies that it receives."""
        options = {"timeout": PATIENCE_S, "httpx_args": {"event_hooks": {"response": [self._responses.append]}}}
        if token is None:
            return tandem_client.Client(self.url, **options)
        return tandem_client.AuthenticatedClient(self.url, token, **options)

    def module(self, operation: str) -> ModuleType:
        assert operation in self._modules, f"the generated client has no operation {operation}"
        return importlib.import_module(f"tandem_client.api.{self._modules[operation]}.{operation}")

    def example(self, schema: str, without: str = "", **changes: Any) -> Json:
        """Returns an object with the document's example for each writable field, except those in `without`."""
        fields = self.document["components"]["schemas"][schema]["properties"]
        writable = [name for name, field in fields.items() if not field.get("readOnly")]
        return {name: fields[name]["examples"][0] for name in writable if name not in without.split()} | changes

    def call(self, operation: str, *path: Any, refused: int | None = None, **arguments: Any) -> Any:
        """Calls an operation, which must succeed, or else fail with the status `refused`. Returns the parsed body."""
        module = self.module(operation)
        if "body" in arguments:
            arguments["body"] = request_body(module, arguments["body"])
        self.called.add(operation)
        response = module.sync_detailed(*path, **{"client": self.client} | arguments)
        expected = [str(refused)] if refused else self.operations[operation]["responses"]
        assert str(response.status_code.value) in expected, f"{operation}: {response.status_code} {response.content!r}"
        assert isinstance(response.parsed, Problem) == bool(refused), f"{operation} returned {response.parsed!r}"
        assert response.parsed is not None or not response.content, f"{operation} discards the response's body"
        self._validate(operation, self._responses.pop())
        if operation.startswith("put_") and not refused and (patch := "patch" + operation[3:]) in self.operations:
            self._check_patch(patch, path, response.headers["etag"], arguments.get("client", self.client))
        return response.parsed.to_dict() if hasattr(response.parsed, "to_dict") else response.parsed

    def _check_patch(self, operation: str, path: tuple[Any, ...], etag: str, client: Any) -> None:
        """Checks that an empty patch keeps all that a PUT has stored. The ETag covers the secrets too."""
        if "appointments" not in operation:  # A scheduled call may be over by now, and calls.py patches one.
            self.call(operation, *path, body={}, if_match=etag, client=client)
            self.call(operation, *path, body={}, if_match=etag, client=client)  # The first has left the ETag as it was.

    def csv(self, operation: str, *path: Any) -> str:
        """Requests an operation's CSV form. A generated function would parse it as JSON, the first media type."""
        response = self.client.get_httpx_client().request(**self.module(operation)._get_kwargs(*path, format_="csv"))
        self._validate(operation, response.raise_for_status())
        return response.text

    def _validate(self, operation: str, response: httpx.Response) -> None:
        responses = self.operations[operation]["responses"]
        documented = responses.get(str(response.status_code), responses["default"]).get("content", [""])
        media_type = response.headers.get("content-type", "").split(";")[0]
        assert media_type in documented, f"{operation} returned {media_type}"
        response.request.read()
        try:
            self._schema.find_operation_by_id(operation).validate_response(response)
        except (AssertionError, BaseExceptionGroup) as error:
            reasons = getattr(error, "exceptions", [error])
            self.failures.extend(f"{operation}: {str(reason)[:600]}" for reason in reasons)

    def items(self, operation: str, *path: Any, **arguments: Any) -> list[Json]:
        return self.call(operation, *path, **arguments)["items"]


def request_body(module: ModuleType, body: Json | bytes) -> Any:
    if isinstance(body, bytes):
        return File(io.BytesIO(body))
    return with_defaults(typing.get_type_hints(module.sync_detailed)["body"].from_dict(body))


def with_defaults(value: Any) -> Any:
    """Builds a model again with its constructor, as a program does. Unlike `from_dict`, that adds the defaults."""
    if isinstance(value, list):
        return [with_defaults(item) for item in value]
    if not attrs.has(type(value)):
        return value
    fields = {field.name: getattr(value, field.name) for field in attrs.fields(type(value)) if field.init}
    model = type(value)(**{name: with_defaults(field) for name, field in fields.items() if field is not UNSET})
    if hasattr(value, "additional_properties"):
        model.additional_properties = value.additional_properties
    return model


def eventually(what: str, find: Callable[[], Any]) -> Any:
    deadline = time.monotonic() + PATIENCE_S
    while not (found := find()):
        assert time.monotonic() < deadline, f"timed out waiting for {what}"
        time.sleep(0.2)
    return found
