"""Generates the reference of the HTTP API's routes and types from the committed OpenAPI document.

The repository has only the introductions, in api.md and api-types.md. Every page links to a type as
`api-types.md#name`, and `Reference.resolve_links` points that link at the page of the type's subject.

src/reference/schema.rs renders the fields of the apply file, CDRs and events in the same layout.
"""

import json
import re
from collections import defaultdict
from collections.abc import Iterable, Iterator
from pathlib import Path
from typing import Any, NamedTuple

Json = dict[str, Any]

ROUTES = "api.md"
TYPES = "api-types.md"
# The generated text replaces this line of a committed page, and all that follows it.
MARKER = "<!-- `make docs` replaces the rest of this page. -->"

# The headings of tags whose name is not the usual term.
HEADINGS = {
    "appointments": "Scheduled calls",
    "cdr_feeds": "CDR feeds",
    "cdrs": "CDRs",
    "config": "Apply and export",
    "flows": "Call flows (IVR)",
    "messages": "Voicemail and received faxes",
    "money": "Billing",
    "numbers": "Numbers (DIDs)",
    "objects": "Prompts and other objects",
    "rooms": "Conferences",
    "stir_shaken": "STIR/SHAKEN",
}


class Subject(NamedTuple):
    page: str
    title: str
    tags: str


# The last subject also has all other tags.
SUBJECTS = [
    Subject(
        "api-types-calls.md", "Calls and reports", "appointments calls cdr_feeds cdrs line_tests recordings reports"
    ),
    Subject(
        "api-types-pbx.md",
        "PBX and phones",
        "chat chat_groups contacts denied_phones devices extensions firmware flows handsets holiday_lists key_profiles "
        "locations mailboxes messages night_modes objects phone_overrides phones queues registrations ring_groups "
        "rooms sip_proxies",
    ),
    Subject(
        "api-types-billing.md",
        "Billing and trunks",
        "addons area_codes bank_accounts country_numbers dunning_policies exchange_rates issuers money "
        "payment_gateways plans prices rate_decks spend_caps standing tax_rules trunks",
    ),
    Subject(
        "api-types-numbers.md",
        "Numbers and orders",
        "inventory number_ranges number_suppliers numbers orders porting products signup signup_pages",
    ),
    Subject(
        "api-types-integrations.md",
        "Integrations",
        "crm_templates crms hep_collectors mail_relays microsoft_apps object_stores push_services redirect_services "
        "recorders sms_gateways speech speech_services stir_shaken stream_tokens webhooks",
    ),
    Subject(
        "api-types-tenants.md",
        "Tenants and users",
        "announcements caller_screening compliance identity_providers legal_holds migration personal_data "
        "retention session tenants tokens trash users",
    ),
    Subject("api-types-cluster.md", "Cluster", ""),
]
# A type that this many subjects use is on the page TYPES. Any other is on the page of the first subject that uses it.
COMMON_FROM = 4
# A field's table leaves out a longer example.
EXAMPLE_BYTES = 80


class Field(NamedTuple):
    name: str
    schema: Json
    is_required: bool


def paragraph(text: str) -> str:
    lines = [" ".join(line.split()) for line in text.splitlines()]
    return "\n".join(lines) + "\n\n" if lines else ""


def table(header: list[str], rows: Iterable[list[str]]) -> str:
    """A table without rows is left out."""

    def line(cells: list[str]) -> str:
        return "| " + " | ".join(" ".join(cell.replace("|", "\\|").split()) for cell in cells) + " |\n"

    body = "".join(map(line, rows))
    return f"{line(header)}|{'---|' * len(header)}\n{body}\n" if body else ""


def literal(value: object) -> str:
    return f"`{json.dumps(value, ensure_ascii=False, separators=(',', ':'))}`"


def type_link(name: str) -> str:
    return f"[{name}]({TYPES}#{name.lower()})"


def target(schema: Json) -> str:
    """The name of the schema that this one refers to, or an empty string."""
    return str(schema.get("$ref", "")).rpartition("/")[2]


def alternatives(schema: Json) -> list[Json]:
    return [part for part in schema.get("oneOf", []) if part.get("type") != "null"]


def kind(schema: Json) -> str:
    """A schema's type in words."""
    if name := target(schema):
        return f"page of {type_link(name.removeprefix('List_'))}" if name.startswith("List_") else type_link(name)
    if "oneOf" in schema:
        return " or ".join(map(kind, alternatives(schema)))
    if "enum" in schema:
        return ", ".join(f"`{value}`" for value in schema["enum"] if isinstance(value, str))
    if "items" in schema:
        return f"list of {kind(schema['items'])}"
    if isinstance(values := schema.get("additionalProperties"), dict):
        return f"map of {kind(values)}"
    if schema.get("format") == "date-time":
        return "RFC 3339 time"
    names = schema.get("type", "any")
    return str(names[0] if isinstance(names, list) else names)


class Schemas:
    """The document's named schemas."""

    def __init__(self, document: Json) -> None:
        self.named: dict[str, Json] = document["components"]["schemas"]

    def fields(self, schema: Json) -> list[Field]:
        """An object's fields, with those of flattened objects. For a choice, the fields of all alternatives."""
        schema = self.named.get(target(schema), schema)
        required = schema.get("required", [])
        flattened = [field for part in schema.get("allOf", []) for field in self.fields(part)]
        own = [Field(name, inner, name in required) for name, inner in schema.get("properties", {}).items()]
        chosen = [field._replace(is_required=False) for part in alternatives(schema) for field in self.fields(part)]
        return flattened + own + chosen

    def used_by(self, schemas: Iterable[Json]) -> set[str]:
        """The names of the schemas that these use, directly or not."""
        found, pending = set(), list(schemas)
        while pending:
            schema = pending.pop()
            if (name := target(schema)) and name not in found:
                found.add(name)
                pending.append(self.named[name])
            pending += [*schema.get("allOf", []), *schema.get("properties", {}).values(), *alternatives(schema)]
            pending += [schema[key] for key in ("items", "additionalProperties") if isinstance(schema.get(key), dict)]
        return found

    def describe(self, schema: Json) -> str:
        """A schema's description, its plain values, its example and its fields."""
        values = ([kind(part), part.get("description", "")] for part in alternatives(schema) if "enum" in part)
        text = paragraph(schema.get("description", "")) + table(["Value", "Meaning"], values)
        if examples := schema.get("examples"):
            text += paragraph(f"Example: {literal(examples[0])}")
        return text + self.field_table(self.fields(schema))

    def field_table(self, fields: list[Field]) -> str:
        return table(["Field", "Type", "Meaning", "Example"], self._rows(fields, ""))

    def _rows(self, fields: list[Field], prefix: str) -> Iterator[list[str]]:
        """A row for each field, and rows for the fields of an object that has no named schema."""
        for name, schema, is_required in fields:
            note = ", read-only" if "readOnly" in schema else ", required" if is_required else ""
            example = literal(schema["examples"][0]) if schema.get("examples") else ""
            is_short = len(example.encode()) <= EXAMPLE_BYTES
            yield [f"`{prefix}{name}`", kind(schema) + note, field_meaning(schema), example if is_short else ""]
            inner = schema.get("items", schema)
            for part in (inner, *alternatives(inner)):
                if "properties" in part:
                    yield from self._rows(self.fields(part), f"{prefix}{name}.")


def field_meaning(schema: Json) -> str:
    meaning = f"**{schema.get('title', '')}.** {schema.get('description', '')}"
    default = schema.get("default")
    is_plain = isinstance(default, int | float | str) and default != ""
    is_stated = "Default" in meaning or "Required" in meaning
    return f"{meaning} Default: {literal(default)}." if is_plain and not is_stated else meaning


def operations(document: Json) -> Iterator[tuple[str, Json]]:
    for path, item in document["paths"].items():
        for verb, operation in item.items():
            yield f"{verb.upper()} {path}", operation


def bodies(owner: Json) -> Iterator[str]:
    """Describes each media type of a request or response."""
    for media_type, content in owner.get("content", {}).items():
        if media_type == "application/json" and "schema" in content:
            yield kind(content["schema"])
        elif target(content.get("schema", {})):
            yield f"`{media_type}` of {kind(content['schema'])}"
        else:
            yield f"`{media_type}`"


def parameter_row(parameter: Json) -> list[str]:
    schema = parameter.get("schema", {})
    header = " header" if parameter["in"] == "header" else ""
    limits = "".join(f" {key.title()}: {literal(schema[key])}." for key in ("default", "maximum") if key in schema)
    return [f"`{parameter['name']}`{header}", kind(schema), parameter.get("description", "") + limits]


def describe_route(route: str, operation: Json, common_parameters: set[str]) -> str:
    role = operation.get("x-minimum-role")
    facts = [f"- Role: `{role}`" if role else "- Role: none; no token is needed"]
    facts += [f"- Request: {body}" for body in bodies(operation.get("requestBody", {}))]
    for status, response in operation["responses"].items():
        if status != "default":
            description = [] if response["description"] == "Success" else [response["description"]]
            facts.append(f"- Response {status}: " + "; ".join([*description, *bodies(response)]).replace("\n", " "))
    own = [one for one in operation.get("parameters", []) if one["in"] != "path"]
    rows = [parameter_row(one) for one in own if one["name"] not in common_parameters]
    summary = paragraph(f"{operation.get('summary', '')}. {operation.get('description', '')}")
    return f"### `{route}`\n\n" + summary + paragraph("\n".join(facts)) + table(["Parameter", "Type", "Meaning"], rows)


def routes_page(document: Json, introduction: str) -> str:
    """A route does not repeat the parameters that the introduction's first table describes."""
    common_parameters = set(re.findall(r"^\| `([^`]+)`", introduction.partition("\n## ")[0], re.MULTILINE))
    sections: dict[str, str] = defaultdict(str)
    for route, operation in operations(document):
        tag = operation["tags"][0]
        heading = HEADINGS.get(tag, tag.replace("_", " ").capitalize())
        sections[heading] += describe_route(route, operation, common_parameters)
    return introduction + "".join(f"## {heading}\n\n{text}" for heading, text in sorted(sections.items()))


def pages_of_types(document: Json, schemas: Schemas) -> dict[str, str]:
    """The page of each named schema."""
    used: dict[Subject, list[Json]] = {subject: [] for subject in SUBJECTS}
    for _, operation in operations(document):
        subject = next((one for one in SUBJECTS if operation["tags"][0] in one.tags.split()), SUBJECTS[-1])
        for owner in (operation.get("requestBody", {}), *operation["responses"].values()):
            used[subject] += [body["schema"] for body in owner.get("content", {}).values() if "schema" in body]
    users = defaultdict(list)
    for subject, roots in used.items():
        # A page of a list has its item's schema inline.
        for name in {name.removeprefix("List_") for name in schemas.used_by(roots)}:
            users[name].append(subject.page)
    own = {name: pages[0] for name, pages in users.items() if len(pages) < COMMON_FROM}
    # An exported resource only points to its original, so they share a page.
    return {name: own.get(name.removeprefix("Exported"), own.get(name, TYPES)) for name in schemas.named}


def configuration_links(schemas: Schemas) -> dict[str, str]:
    """A link for each type that the pages of the apply file and of the call flow steps describe."""
    names = {"ConfigFile", *schemas.used_by([schemas.named["ConfigFile"]])}
    links = {name: f"the [apply file](apply-file.md#{name.lower()})" for name in names}
    links["Tenant"] = links["TenantFile"]
    step = schemas.named["Step"]
    links |= dict.fromkeys({"Step", *schemas.used_by([step])}, "[call flow steps](call-flow-steps.md)")
    for key, schema, _ in schemas.fields(step):
        for name in filter(None, map(target, alternatives(schema))):
            links[name] = f"the [`{key}` step](call-flow-steps.md#{key})"
    return links


def describe_type(schemas: Schemas, name: str, described_at: str | None) -> str:
    """For a type that another page describes, only the fields that responses add are listed."""
    schema = schemas.named[name]
    if name.startswith("Exported"):
        return paragraph(f"{schema.get('description', '')} See {type_link(name.removeprefix('Exported'))}.")
    if not described_at:
        return schemas.describe(schema)
    added = [field for field in schemas.fields(schema) if "readOnly" in field.schema]
    addition = " Responses also have these fields:" if added else ""
    return paragraph(f"See {described_at}.{addition}") + schemas.field_table(added)


def type_pages(schemas: Schemas, page_of: dict[str, str], introduction: str) -> dict[str, str]:
    contents = "".join(f"- [{subject.title}]({subject.page})\n" for subject in SUBJECTS)
    pages = {TYPES: f"{introduction}{contents}\nThe types below belong to no single subject.\n\n"}
    order = f"These [types]({TYPES}) of the [HTTP API]({ROUTES}) are in alphabetical order."
    pages |= {subject.page: f"# API types: {subject.title}\n\n{order}\n\n" for subject in SUBJECTS}
    links = configuration_links(schemas)
    for name, schema in schemas.named.items():
        if not name.startswith("List_") and "x-event" not in schema:
            pages[page_of[name]] += f"## {name}\n\n{describe_type(schemas, name, links.get(name))}"
    return pages


def read_introduction(page: Path) -> str:
    introduction, marker, _ = page.read_text().partition(MARKER)
    if not marker:
        raise ValueError(f"{page} lacks the line {MARKER}")
    return introduction


class Reference:
    """The generated pages, by their paths in `folder`."""

    def __init__(self, openapi: Path, folder: Path) -> None:
        document = json.loads(openapi.read_text())
        schemas = Schemas(document)
        page_of = pages_of_types(document, schemas)
        pages = type_pages(schemas, page_of, read_introduction(folder / TYPES))
        pages[ROUTES] = routes_page(document, read_introduction(folder / ROUTES))
        self.pages = {folder / name: text for name, text in pages.items()}
        self.subpages = {folder / TYPES: [folder / subject.page for subject in SUBJECTS]}
        self._page_of_anchor = {name.lower(): page for name, page in page_of.items()}

    def resolve_links(self, text: str) -> str:
        """Points each link to a type at its page. Sphinx reports the link to an unknown type."""
        link = re.escape(TYPES) + r"#(\w+)(?=\))"
        return re.sub(link, lambda found: f"{self._page_of_anchor.get(found[1], TYPES)}#{found[1]}", text)
