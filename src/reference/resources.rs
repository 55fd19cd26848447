//! The references of the apply file and of the call flow steps.

use serde_json::Value;

use super::Page;
use super::schema::{Field, Schemas, alternatives, on_this_page, target, text};

const ORIGIN: &str = "the doc comments of the configuration types";

const APPLY_FILE: &str = "\
The apply file is the YAML or JSON input of [`tandem apply`](../guide/tenants.md#the-apply-file) and of \
`POST /v1/config`. Its top level is a [ConfigFile](#configfile). The [HTTP API](api.md) takes the same fields for \
single resources. Tandem refuses unknown keys. Write numbers and amounts in quotes, so that YAML keeps a leading `+` \
or `0`. A duration is a string such as `500ms`, `20s` or `2m`.";

const STEPS: &str = "\
A [call flow](../guide/call-flows.md) is a map of named steps. Each step has exactly one of the keys below, and \
optionally `then`, which maps the step's outcomes to the names of next steps. An outcome without a next step ends the \
call.";

/// The key of each kind of step, and the name of its schema.
fn step_kinds(schemas: &Schemas) -> Vec<(&'static str, &'static str)> {
    let kind = |field: Field| Some((field.name, alternatives(field.schema).find_map(target)?));
    schemas.fields(schemas.get("Step")).into_iter().filter_map(kind).collect()
}

fn used_by(schemas: &Schemas, name: &'static str) -> Vec<&'static str> {
    let mut found = vec![name];
    schemas.used_by(schemas.get(name), &mut found);
    found
}

pub(super) fn apply_file() -> Page {
    let schemas = Schemas::of_api();
    let link = |name: &str| if name == "Step" { "call-flow-steps.md".to_owned() } else { on_this_page(name) };
    let mut page = Page::new("Apply file", ORIGIN);
    page.text(APPLY_FILE);
    let mut names = vec!["Step", "ConfigFile"];
    schemas.used_by(schemas.get("ConfigFile"), &mut names);
    for name in names.into_iter().filter(|name| *name != "Step") {
        let schema = schemas.get(name);
        page.heading(2, name);
        if schema.get("oneOf").is_some() {
            schemas.write(&mut page, schema, &link);
        } else {
            page.text(text(schema, "description"));
            let mut fields = schemas.fields(schema);
            fields.retain(|field| field.schema.get("readOnly") != Some(&Value::Bool(true)));
            schemas.write_fields(&mut page, fields, &link);
        }
    }
    page
}

pub(super) fn call_flow_steps() -> Page {
    let schemas = Schemas::of_api();
    let kinds = step_kinds(&schemas);
    let mut page = Page::new("Call flow steps", ORIGIN);
    page.text(STEPS);
    let summary = |(key, name): &(&str, &str)| {
        let purpose = text(schemas.get(name), "description").split_inclusive(". ").next().unwrap_or_default();
        [format!("[`{key}`](#{key})"), purpose.lines().next().unwrap_or_default().to_owned()]
    };
    page.table(["Step", "Purpose"], kinds.iter().map(summary));
    for (key, name) in &kinds {
        page.heading(2, key);
        schemas.write(&mut page, schemas.get(name), &on_this_page);
    }
    let is_shared = |name: &&str| *name != "Step" && kinds.iter().all(|(_, kind)| kind != name);
    for name in used_by(&schemas, "Step").into_iter().filter(is_shared) {
        page.heading(2, name);
        schemas.write(&mut page, schemas.get(name), &on_this_page);
    }
    page
}
