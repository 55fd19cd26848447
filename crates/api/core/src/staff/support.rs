//! The changes that the role `support` may make: those that cost no money, and send nothing out of the tenant.

use serde_json::Value;
use tandem_state::config::ConfigChange;
use tandem_state::numbers::dial_plan::{is_internal, leads_out};

use crate::problem::Problem;
use crate::session::Session;

/// The texts in a value, each with the name of its field.
fn texts<'a>(name: &'a str, value: &'a Value) -> Vec<(&'a str, &'a str)> {
    match value {
        Value::String(text) => vec![(name, text.as_str())],
        Value::Array(items) => items.iter().flat_map(|item| texts(name, item)).collect(),
        Value::Object(fields) => fields.iter().flat_map(|(name, item)| texts(name, item)).collect(),
        Value::Null | Value::Bool(_) | Value::Number(_) => Vec::new(),
    }
}

pub fn check_change(session: &Session, change: &ConfigChange) -> Result<(), Problem> {
    let (view, (tenant, kind, key)) = (&*session.view, change.subject());
    let stored =
        view.tenant_by_name(tenant).and_then(|(id, _)| Some((id, view.config().get(kind, id, key)?)));
    let (Some((owner, stored)), ConfigChange::Put { resource, .. }) = (stored, change) else {
        return Err(Problem::forbidden("the role support can only change a tenant's existing settings"));
    };
    let (before, after, marked) = (stored.fields(), resource.erased().fields(), kind.info().marked);
    let outside = |value: Option<&Value>| {
        let mut all = texts("", value.unwrap_or(&Value::Null));
        all.retain(|(_, to)| {
            to.starts_with('+') || (leads_out(view, owner, to) && !is_internal(view, owner, to))
        });
        Vec::from_iter(all.into_iter().map(|(name, to)| [name, to].map(str::to_owned)))
    };
    // Removing an external number sends no call outside, and is the first step against fraud.
    let has_new = |name: &str| {
        let known = outside(before.get(name));
        outside(after.get(name)).iter().any(|number| !known.contains(number))
    };
    for name in before.keys().chain(after.keys()).filter(|name| before.get(*name) != after.get(*name)) {
        let is_in = |fields: &[&str]| fields.contains(&name.as_str());
        let what = match is_in(marked.support_internal) {
            true if has_new(name) => "an external number in ",
            false if !is_in(marked.support) => "",
            _ => continue,
        };
        let detail = format!("the role support cannot change {what}{name}; ask the tenant's administrator");
        return Err(Problem { field: Some(name.clone()), ..Problem::forbidden(detail) });
    }
    Ok(())
}
