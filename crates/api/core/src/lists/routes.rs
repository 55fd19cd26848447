//! Finds the fields of each list in the OpenAPI document, and documents the common parameters there.

use std::collections::BTreeMap;
use std::sync::OnceLock;

use serde_json::{Value, json};
use tandem_billing::cdr::csv::COLUMNS as CDR_COLUMNS;
use tandem_state::{Message, message};

use super::selection::FieldPath;
use crate::problem::Problem;
use crate::route_table::{ListKind, Route, RouteTable};

/// The parameters of every list, and their descriptions.
pub(crate) const PARAMETERS: [(&str, &str); 5] = [
    ("q", "Only items that have this text in any value, in any case."),
    ("filter", "Only items whose fields have these values: `field:value`, separated by commas."),
    ("sort", "The field to sort by. A leading `-` reverses the order."),
    ("format", "`json`, or `csv` for a file with all matches."),
    ("columns", "The fields of a CSV file, separated by commas. A dot selects a nested field."),
];

/// The parameters of the lists that have such a field, and their descriptions. Other lists ignore them.
const CONDITIONS: [(&str, &str); 4] = [
    ("since", "Only items whose `FIELD` is at or after this time (RFC 3339)."),
    ("until", "Only items whose `FIELD` is before this time (RFC 3339)."),
    ("trunk", "Only items with this `FIELD`."),
    ("direction", "Only items with this `FIELD`."),
];

/// The names of the field that says when an item happened or was made. The first one that a list has applies.
const TIME_FIELDS: [&str; 8] = ["at", "time", "start", "started", "created", "made", "since", "deleted"];

#[derive(Debug)]
pub(crate) struct ListRoute {
    /// The name of its CSV file.
    pub(super) name: String,
    pub(super) is_paged: bool,
    pub(super) is_archive: bool,
    is_cdrs: bool,
    /// The parameters that the route implements itself.
    own_parameters: Vec<String>,
    fields: Vec<String>,
    time_field: Option<&'static str>,
}

static ROUTES: OnceLock<BTreeMap<String, ListRoute>> = OnceLock::new();

fn from_document() -> BTreeMap<String, ListRoute> {
    list_routes(&serde_json::to_value(crate::openapi::openapi()).unwrap_or_default())
}

fn is_common(parameter: &str) -> bool {
    PARAMETERS.iter().chain(&CONDITIONS).any(|(name, _)| *name == parameter)
}

/// The route's list, if the query has a common parameter that the route does not implement itself.
pub(super) async fn searched(route: &Route, query: &str) -> Option<&'static ListRoute> {
    let names: Vec<&str> = query.split('&').filter_map(|pair| pair.split('=').next()).collect();
    if !names.iter().any(|name| is_common(name)) {
        return None;
    }
    let all = crate::workers::built(&ROUTES, from_document).await;
    all.get(&route.handler.path).filter(|list| names.iter().any(|name| list.adds(name)))
}

/// A warning for each condition that the list has no field for. Released programs send these, so they are no error.
pub(crate) async fn ignored_conditions(route: &Route, query: &str) -> Vec<Message> {
    if route.list == ListKind::No {
        return Vec::new();
    }
    let list = if route.list == ListKind::Indexed { None } else { searched(route, query).await };
    let is_given = |name: &str| {
        query
            .split('&')
            .filter_map(|pair| pair.split_once('='))
            .any(|(given, value)| given == name && !value.is_empty())
    };
    let lacks = |name: &str| {
        route.list == ListKind::Indexed
            || list.is_some_and(|list| list.adds(name) && list.condition_field(name).is_none())
    };
    let ignored = CONDITIONS.iter().filter(|(name, _)| is_given(name) && lacks(name));
    ignored
        .map(|(name, _)| {
            message!(
                condition_ignored(name),
                "{name} was ignored, because the items of this list have no such field"
            )
        })
        .collect()
}

impl ListRoute {
    /// Whether this is a common parameter that the route does not implement itself.
    pub(super) fn adds(&self, parameter: &str) -> bool {
        is_common(parameter) && !self.own_parameters.iter().any(|own| own == parameter)
    }

    /// Checks the name of a field, or the first part of a dotted path.
    pub(super) fn field(&self, parameter: &str, path: &str) -> Result<FieldPath, Problem> {
        let first = path.split('.').next().unwrap_or_default();
        if self.fields.iter().any(|field| field == first) {
            return Ok(path.split('.').map(str::to_owned).collect());
        }
        if self.is_cdrs && CDR_COLUMNS.contains(&path) {
            return Ok(vec!["quality".to_owned(), path.to_owned()]);
        }
        let known = self.fields.join(", ");
        Err(Problem::bad_parameter(parameter, format!("this list has no field {first:?}; it has {known}")))
    }

    /// The field that one of [`CONDITIONS`] applies to.
    pub(super) fn condition_field(&self, name: &str) -> Option<FieldPath> {
        let field = if matches!(name, "since" | "until") { self.time_field } else { Some(name) };
        field.and_then(|field| self.field(name, field).ok())
    }

    /// The OpenAPI descriptions of the common parameters that apply.
    fn added_parameters(&self) -> Vec<Value> {
        let conditions = CONDITIONS.iter().filter_map(|(name, description)| {
            Some((*name, description.replace("FIELD", &self.condition_field(name)?.concat())))
        });
        let all =
            PARAMETERS.iter().map(|(name, description)| (*name, (*description).to_owned())).chain(conditions);
        let describe = |(name, description): (&str, String)| {
            let schema = match name {
                "since" | "until" => json!({"type": "string", "format": "date-time"}),
                _ => json!({"type": "string"}),
            };
            json!({"name": name, "in": "query", "description": description, "required": false, "schema": schema})
        };
        all.filter(|(name, _)| self.adds(name)).map(describe).collect()
    }

    pub(super) fn default_columns(&self) -> Vec<String> {
        if self.is_cdrs { CDR_COLUMNS.map(str::to_owned).to_vec() } else { self.fields.clone() }
    }
}

fn list_routes(document: &Value) -> BTreeMap<String, ListRoute> {
    let list_route = |route: &Route| {
        let (path, operation) = (&route.handler.path, document.pointer(&route.pointer())?);
        let list = resolve(document, operation.pointer("/responses/200/content/application~1json/schema")?);
        let parameters = operation.get("parameters").and_then(Value::as_array).into_iter().flatten();
        let fields = readable_fields(document, list.pointer("/properties/items/items")?);
        let is_time = |wanted: &&str| {
            fields.iter().any(|(name, field)| {
                name == wanted && field.get("format").is_some_and(|format| format == "date-time")
            })
        };
        let list = ListRoute {
            name: path.rsplit('/').next()?.to_owned(),
            is_paged: route.list != ListKind::Whole,
            is_archive: matches!(route.list, ListKind::Archive | ListKind::Cdrs),
            is_cdrs: route.list == ListKind::Cdrs,
            own_parameters: parameters
                .filter_map(|one| Some(one.get("name")?.as_str()?.to_owned()))
                .collect(),
            time_field: TIME_FIELDS.into_iter().find(is_time),
            fields: fields.iter().map(|(name, _)| (*name).to_owned()).collect(),
        };
        Some((path.clone(), list))
    };
    let routes = RouteTable::get().routes().iter();
    routes
        .filter(|route| !matches!(route.list, ListKind::No | ListKind::Indexed))
        .filter_map(list_route)
        .collect()
}

fn resolve<'a>(document: &'a Value, schema: &'a Value) -> &'a Value {
    let target = schema.get("$ref").and_then(Value::as_str).and_then(|name| name.strip_prefix('#'));
    target.and_then(|pointer| document.pointer(pointer)).unwrap_or(schema)
}

/// The name and the schema of each field.
fn readable_fields<'a>(document: &'a Value, schema: &'a Value) -> Vec<(&'a str, &'a Value)> {
    let schema = resolve(document, schema);
    let parts = schema.get("allOf").and_then(Value::as_array).into_iter().flatten();
    let own = schema.get("properties").and_then(Value::as_object).into_iter().flatten();
    let own =
        own.filter(|(_, field)| field.get("writeOnly").is_none()).map(|(name, field)| (name.as_str(), field));
    parts.flat_map(|part| readable_fields(document, part)).chain(own).collect()
}

/// Adds the common parameters, the CSV response and the fields `total` and `incomplete` to the published document.
pub fn document(document: &mut Value) {
    for (path, route) in ROUTES.get_or_init(from_document) {
        let operation = document.get_mut("paths").and_then(|paths| paths.get_mut(path)?.get_mut("get"));
        let Some(operation) = operation.and_then(Value::as_object_mut) else { continue };
        if let Value::Array(parameters) = operation.entry("parameters").or_insert_with(|| json!([])) {
            parameters.extend(route.added_parameters());
        }
        let content =
            operation.get_mut("responses").and_then(|all| all.pointer_mut("/200/content")?.as_object_mut());
        content.into_iter().for_each(|content| {
            drop(content.insert("text/csv".into(), json!({"schema": {"type": "string"}})))
        });
    }
    let schemas =
        document.pointer_mut("/components/schemas").and_then(Value::as_object_mut).into_iter().flatten();
    let lists = schemas.filter(|(name, _)| name.starts_with("List_"));
    for fields in lists.filter_map(|(_, list)| list.get_mut("properties")?.as_object_mut()) {
        fields.insert("total".to_owned(), json!({"type": "integer", "minimum": 0, "description": TOTAL}));
    }
    let history = document.pointer_mut("/components/schemas/List_InteractionView/properties");
    if let Some(fields) = history.and_then(Value::as_object_mut) {
        fields.insert("incomplete".to_owned(), json!({"type": "boolean", "description": INCOMPLETE}));
    }
}

const INCOMPLETE: &str = "Incomplete. Present while the node is indexing older calls of the period, which the list \
    lacks until then.";

const TOTAL: &str = "Total. The number of all matches. Present if the request has `q`, a filter or `sort`, except for \
    CDRs, ledger entries, audit records and the inventory in their own order. Example: `2000`.";
