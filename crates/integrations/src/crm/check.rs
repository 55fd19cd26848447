//! Validates templates and connections before they are stored, so that a mistake shows at once and not during a call.

use std::collections::BTreeSet;

use serde_json::Value;
use tandem_callflow::{Reason, reason};
use tandem_state::config::{Crm, CrmTemplate, ValidationError};
use tandem_state::crm::{CrmAuth, CrmAuthKind, CrmParameter, CrmRequest};

use super::call::CALL_VARIABLES;
use super::number::NUMBER_VARIABLES;
use super::placeholders::{FillError, names};

type Names = BTreeSet<String>;

/// A fault in a template's login, or in one of its chains.
#[derive(Debug, thiserror::Error)]
enum TemplateError {
    #[error("step {number}: {why}")]
    Step { number: u32, why: Box<TemplateError> },
    #[error(transparent)]
    Placeholder(#[from] FillError),
    #[error("needs a `value`")]
    NoValue,
    #[error("needs a `username`")]
    NoUsername,
    #[error("needs `token` steps that read `access_token`")]
    NoToken,
    #[error("`json` and `form` exclude each other")]
    TwoBodies,
    #[error("`set` cannot use the secret {0}, because users see the result")]
    ShownSecret(String),
    #[error("the host in `path` cannot have a placeholder")]
    VariableHost,
    #[error("`path` must start with / or https://")]
    RelativePath,
    #[error("the variable {0:?} is not set here")]
    UnknownVariable(String),
}

fn invalid(field: &'static str, why: Reason) -> ValidationError {
    ValidationError { field, why }
}

/// Checks that a connection has the values that its template asks for, and no others.
pub fn check_connection(crm: &Crm, template: &CrmTemplate) -> Result<(), ValidationError> {
    if crm.url.is_empty() && template.url.is_empty() {
        return Err(invalid(
            "url",
            reason!(
                Required as expects(example = "https://crm.example.com"),
                "is missing; give the CRM's address, such as {example}"
            ),
        ));
    }
    check_values("parameters", &crm.parameters.keys().collect::<Vec<_>>(), template)?;
    check_values("secrets", &crm.secrets.keys().collect::<Vec<_>>(), template)
}

fn check_values(
    field: &'static str,
    given: &[&String],
    template: &CrmTemplate,
) -> Result<(), ValidationError> {
    let is_secret = field == "secrets";
    let wanted: Vec<&CrmParameter> =
        template.parameters.iter().filter(|one| one.secret == is_secret).collect();
    if let Some(name) = given.iter().find(|name| wanted.iter().all(|one| one.name != ***name)) {
        let known: Vec<&str> = wanted.iter().map(|one| one.name.as_str()).collect();
        let known = if known.is_empty() { "none".to_owned() } else { known.join(", ") };
        return Err(invalid(
            field,
            reason!(UnknownReference, "has {name:?}, but the template {} takes: {known}", template.name),
        ));
    }
    let Some(missing) = wanted.iter().find(|one| !one.optional && !given.contains(&&one.name)) else {
        return Ok(());
    };
    let hint = if is_secret { "; give it again after a change of `url` or `template`" } else { "" };
    Err(invalid(field, reason!(Required, "lacks {} ({}){hint}", missing.name, missing.label)))
}

/// Checks a template's placeholders: their syntax, their filters, and that each variable is set before it is used.
pub fn check_template(template: &CrmTemplate) -> Result<(), ValidationError> {
    let base = parameter_names(template)?;
    let secrets: Names =
        template.parameters.iter().filter(|one| one.secret).map(|one| one.name.clone()).collect();
    let chain = |field, steps, known| {
        check_chain(steps, known, &secrets).map_err(|why| invalid(field, reason!(BadFormat, "{why}")))
    };
    let with_token = chain("auth", &template.auth.token, base.clone())?;
    check_auth(&template.auth, &with_token).map_err(|why| invalid("auth", reason!(BadFormat, "{why}")))?;
    let with = |known: &Names, more: &[&str]| {
        known.iter().cloned().chain(more.iter().map(|&name| name.to_owned())).collect::<Names>()
    };
    let for_lookup = with(&base, &NUMBER_VARIABLES);
    let found = chain("lookup", &template.lookup, for_lookup.clone())?;
    if !template.lookup.is_empty() && !found.contains("name") {
        return Err(invalid("lookup", reason!(Required, "never sets the variable `name`")));
    }
    chain("started", &template.started, with(&for_lookup, &CALL_VARIABLES))?;
    chain("answered", &template.answered, with(&for_lookup, &CALL_VARIABLES))?;
    chain("log", &template.log, with(&found, &CALL_VARIABLES))?;
    match template.lookup.is_empty() && template.log.is_empty() {
        true => Err(invalid(
            "lookup",
            reason!(Required, "and `log` are both empty; a template needs at least one of them"),
        )),
        false => Ok(()),
    }
}

fn parameter_names(template: &CrmTemplate) -> Result<Names, ValidationError> {
    let mut known = Names::from(["url".to_owned()]);
    for CrmParameter { name, label, .. } in &template.parameters {
        let is_plain = name.bytes().all(|b| b.is_ascii_lowercase() || b.is_ascii_digit() || b == b'_');
        let reserved =
            [&NUMBER_VARIABLES[..], &CALL_VARIABLES, &["", "name", "company", "link", "access_token"]];
        if !is_plain || reserved.concat().contains(&name.as_str()) || !known.insert(name.clone()) {
            let why =
                reason!(Duplicate, "has {name:?}; use a name of a-z, 0-9 and _ that no other variable has");
            return Err(invalid("parameters", why));
        }
        if label.trim().is_empty() {
            return Err(invalid("parameters", reason!(Required, "has {name} without a label")));
        }
    }
    Ok(known)
}

fn check_auth(auth: &CrmAuth, known: &Names) -> Result<(), TemplateError> {
    for text in [&auth.value, &auth.username, &auth.password] {
        check_known(&names(text)?, known)?;
    }
    match auth.kind {
        CrmAuthKind::Header if auth.value.is_empty() => Err(TemplateError::NoValue),
        CrmAuthKind::Basic if auth.username.is_empty() => Err(TemplateError::NoUsername),
        CrmAuthKind::Oauth2 if !known.contains("access_token") => Err(TemplateError::NoToken),
        _ => Ok(()),
    }
}

/// Returns the variables that are known after the chain.
fn check_chain(steps: &[CrmRequest], mut known: Names, secrets: &Names) -> Result<Names, TemplateError> {
    for (step, number) in steps.iter().zip(1..) {
        check_step(step, &mut known, secrets)
            .map_err(|why| TemplateError::Step { number, why: Box::new(why) })?;
    }
    Ok(known)
}

fn check_step(step: &CrmRequest, known: &mut Names, secrets: &Names) -> Result<(), TemplateError> {
    check_path(&step.path)?;
    if !step.json.is_empty() && !step.form.is_empty() {
        return Err(TemplateError::TwoBodies);
    }
    check_known(&request_names(step)?, known)?;
    known.extend(step.read.keys().cloned());
    let computed = names_in(step.set.values())?;
    check_known(&[&computed[..], &step.require].concat(), known)?;
    if let Some(secret) = computed.iter().find(|name| secrets.contains(*name)) {
        return Err(TemplateError::ShownSecret(secret.clone()));
    }
    known.extend(step.set.keys().cloned());
    Ok(())
}

/// The host must be fixed, because a value there would decide who receives the secrets.
fn check_path(path: &str) -> Result<(), TemplateError> {
    let rest = path.strip_prefix("https://").or_else(|| path.strip_prefix("http://"));
    match rest.map(|rest| rest.split('/').next().unwrap_or_default()) {
        Some(host) if host.contains("{{") => Err(TemplateError::VariableHost),
        None if !path.is_empty() && !path.starts_with('/') => Err(TemplateError::RelativePath),
        _ => Ok(()),
    }
}

fn check_known(used: &[String], known: &Names) -> Result<(), TemplateError> {
    let unknown = used.iter().find(|name| !known.contains(*name));
    unknown.map_or(Ok(()), |name| Err(TemplateError::UnknownVariable(name.clone())))
}

/// The variables that a step uses before its response arrives.
fn request_names(step: &CrmRequest) -> Result<Vec<String>, FillError> {
    let mut texts = vec![step.path.clone()];
    texts.extend([&step.query, &step.headers, &step.form].into_iter().flat_map(|map| map.values().cloned()));
    collect_strings(&step.json.value(), &mut texts);
    Ok([&names_in(texts.iter())?[..], &step.when, &step.unless].concat())
}

fn names_in<'a>(texts: impl Iterator<Item = &'a String>) -> Result<Vec<String>, FillError> {
    Ok(texts.map(|text| names(text)).collect::<Result<Vec<_>, _>>()?.concat())
}

fn collect_strings(json: &Value, into: &mut Vec<String>) {
    match json {
        Value::String(text) => into.push(text.clone()),
        Value::Array(items) => items.iter().for_each(|item| collect_strings(item, into)),
        Value::Object(members) => members.values().for_each(|member| collect_strings(member, into)),
        _ => {}
    }
}

/// Whether the `log` steps use a variable that the lookup sets.
pub(super) fn log_needs_lookup(template: &CrmTemplate) -> bool {
    let is_found = |name: &String| {
        template.lookup.iter().any(|step| step.read.contains_key(name) || step.set.contains_key(name))
    };
    let used = |step: &CrmRequest| {
        request_names(step).into_iter().chain(names_in(step.set.values())).flatten().collect::<Vec<_>>()
    };
    template.log.iter().any(|step| used(step).iter().any(is_found))
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    fn template(step: &Value) -> CrmTemplate {
        let key = json!({"name": "key", "label": "Key", "secret": true});
        serde_json::from_value(json!({"name": "t", "parameters": [key], "lookup": [step]})).unwrap()
    }

    #[test]
    fn a_mistake_in_a_template_is_named_with_its_step() {
        for (step, why) in [
            (json!({"path": "/{{numbr}}"}), "step 1: the variable \"numbr\" is not set here"),
            (
                json!({"path": "/", "json": {"a": ["{{agent}}"]}}),
                "step 1: the variable \"agent\" is not set here",
            ),
            (json!({"path": "api"}), "step 1: `path` must start with / or https://"),
            (json!({"path": "https://{{number}}/"}), "step 1: the host in `path` cannot have a placeholder"),
            (
                json!({"set": {"name": "{{key}}"}}),
                "step 1: `set` cannot use the secret key, because users see the result",
            ),
            (json!({"path": "/"}), "never sets the variable `name`"),
        ] {
            assert_eq!(check_template(&template(&step)), Err(invalid("lookup", reason!(BadFormat, "{why}"))));
        }
    }

    #[test]
    fn a_connection_has_exactly_the_values_of_its_template() {
        let fault = |crm: Value| {
            let checked = check_connection(&serde_json::from_value(crm).unwrap(), &template(&json!({})));
            checked.err().map(|error| error.field)
        };
        assert_eq!(fault(json!({"secrets": {"key": "k"}})), Some("url"));
        assert_eq!(fault(json!({"url": "https://a"})), Some("secrets"));
        assert_eq!(fault(json!({"url": "https://a", "parameters": {"key": "k"}})), Some("parameters"));
        assert_eq!(fault(json!({"url": "https://a", "secrets": {"key": "k"}})), None);
    }
}
