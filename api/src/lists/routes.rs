//! Finds the list routes and their fields in the OpenAPI document, and documents the middleware's parameters there.

use std::collections::BTreeMap;
use std::sync::OnceLock;

use serde_json::{Value, json};
use tandem_billing::cdr::csv::COLUMNS as CDR_COLUMNS;

use crate::problem::Problem;
use crate::route_table::{ListKind, Route, RouteTable};

/// The middleware's parameters and their descriptions.
const PARAMETERS: [(&str, &str); 5] = [
    ("q", "Only items that have this text in any value, in any case."),
    ("filter", "Only items whose fields have these values: `field:value`, separated by commas."),
    ("sort", "The field to sort by. A leading `-` reverses the order."),
    ("format", "`json`, or `csv` for a file with all matches."),
    ("columns", "The fields of a CSV file, separated by commas. A dot selects a nested field."),
];

#[derive(Debug)]
pub(crate) struct ListRoute {
    /// The last segment of the path.
    pub(super) name: String,
    pub(super) is_paged: bool,
    pub(super) is_archive: bool,
    is_cdrs: bool,
    /// Whether the route implements `q` itself.
    has_own_search: bool,
    fields: Vec<String>,
}

/// Whether a query has a parameter that the middleware handles for some list.
pub(super) fn has_list_parameter(query: &str) -> bool {
    query.split('&').any(|pair| PARAMETERS.iter().any(|(name, _)| pair.split('=').next() == Some(name)))
}

pub(super) fn find(path: &str) -> Option<&'static ListRoute> {
    routes().get(path)
}

fn routes() -> &'static BTreeMap<String, ListRoute> {
    static ROUTES: OnceLock<BTreeMap<String, ListRoute>> = OnceLock::new();
    ROUTES.get_or_init(|| list_routes(&serde_json::to_value(crate::openapi::openapi()).unwrap_or_default()))
}

impl ListRoute {
    /// Whether the middleware handles this parameter.
    pub(super) fn adds(&self, parameter: &str) -> bool {
        PARAMETERS.iter().any(|(name, _)| *name == parameter) && !(self.has_own_search && parameter == "q")
    }

    pub(super) fn is_asked_for(&self, query: &str) -> bool {
        query.split('&').any(|pair| self.adds(pair.split('=').next().unwrap_or_default()))
    }

    /// Checks the name of a field, or the first part of a dotted path.
    pub(super) fn field(&self, parameter: &str, path: &str) -> Result<String, Problem> {
        let first = path.split('.').next().unwrap_or_default();
        if self.fields.iter().any(|field| field == first) || (self.is_cdrs && CDR_COLUMNS.contains(&path)) {
            return Ok(path.to_owned());
        }
        let known = self.fields.join(", ");
        Err(Problem::bad_parameter(parameter, format!("this list has no field {first:?}; it has {known}")))
    }

    pub(super) fn default_columns(&self) -> Vec<String> {
        if self.is_cdrs { CDR_COLUMNS.map(str::to_owned).to_vec() } else { self.fields.clone() }
    }
}

fn list_routes(document: &Value) -> BTreeMap<String, ListRoute> {
    let list_route = |route: &Route| {
        let (path, operation) = (&route.handler.path, document.pointer(&route.pointer())?);
        let list = resolve(document, operation.pointer("/responses/200/content/application~1json/schema")?);
        let mut parameters = operation.get("parameters").and_then(Value::as_array).into_iter().flatten();
        let list = ListRoute {
            name: path.rsplit('/').next()?.to_owned(),
            is_paged: route.list != ListKind::Whole,
            is_archive: matches!(route.list, ListKind::Archive | ListKind::Cdrs),
            is_cdrs: route.list == ListKind::Cdrs,
            has_own_search: parameters.any(|one| one.get("name").is_some_and(|name| name == "q")),
            fields: readable_fields(document, list.pointer("/properties/items/items")?),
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

fn readable_fields(document: &Value, schema: &Value) -> Vec<String> {
    let schema = resolve(document, schema);
    let parts = schema.get("allOf").and_then(Value::as_array).into_iter().flatten();
    let own = schema.get("properties").and_then(Value::as_object).into_iter().flatten();
    let own = own.filter(|(_, field)| field.get("writeOnly").is_none()).map(|(name, _)| name.clone());
    parts.flat_map(|part| readable_fields(document, part)).chain(own).collect()
}

/// Adds the middleware's parameters, its CSV response and the field `total` to the published document.
pub(crate) fn document(document: &mut Value) {
    for (path, route) in routes() {
        let operation = document.get_mut("paths").and_then(|paths| paths.get_mut(path)?.get_mut("get"));
        let Some(operation) = operation.and_then(Value::as_object_mut) else { continue };
        let parameter = |(name, description): &(&str, &str)| json!({"name": name, "in": "query", "description": description, "required": false, "schema": {"type": "string"}});
        let added = PARAMETERS.iter().filter(|(name, _)| route.adds(name)).map(parameter);
        if let Value::Array(parameters) = operation.entry("parameters").or_insert_with(|| json!([])) {
            parameters.extend(added);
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
}

const TOTAL: &str = "Total. The number of all matches. Present if the request has `q`, `filter` or `sort`, except for \
    CDRs, ledger entries, audit records and the inventory in their own order. Example: `2000`.";
