//! Warnings about references that lead nowhere. A change succeeds despite them, and its response carries them.

use axum::http::{HeaderName, HeaderValue};
use axum::response::{IntoResponse, Response};
use tandem_state::command::IdempotencyKey;
use tandem_state::config::conditional::{ConditionalChanges, StoredVersion};
use tandem_state::config::{ConfigChange, ReferenceReport};
use tandem_state::emergency::setup;
use tandem_state::{Command, Message, Refusal, State, message};

use crate::api::Api;
use crate::change::execute;
use crate::problem::Problem;
use crate::resources::printable;
use crate::session::Session;

/// The header that a response has once for each warning.
pub(crate) const WARNING: HeaderName = HeaderName::from_static("x-tandem-warning");

/// The header with the warnings as messages, in a JSON array.
pub(crate) const MESSAGES: HeaderName = HeaderName::from_static("x-tandem-warning-messages");

/// Maximum size of a response's warnings. Reverse proxies commonly refuse more than 4 KiB of headers.
const HEADER_BYTES_MAX: usize = 3_000;

/// The result of a change, with its warnings.
#[derive(Debug)]
pub struct Warned<T> {
    value: T,
    warnings: Vec<Message>,
}

impl<T> Warned<T> {
    pub fn without_warnings(value: T) -> Warned<T> {
        Warned { value, warnings: Vec::new() }
    }

    pub fn new(value: T, warnings: Vec<Message>) -> Warned<T> {
        Warned { value, warnings }
    }

    /// The result alone, for a change of fields that refer to nothing.
    pub fn into_value(self) -> T {
        self.value
    }

    pub fn map<U>(self, convert: impl FnOnce(T) -> U) -> Warned<U> {
        Warned { value: convert(self.value), warnings: self.warnings }
    }
}

impl<T: IntoResponse> IntoResponse for Warned<T> {
    fn into_response(self) -> Response {
        with_warnings(self.value.into_response(), &self.warnings)
    }
}

pub(crate) fn with_warnings(mut response: Response, warnings: &[Message]) -> Response {
    let texts = header_values(warnings);
    let taken: usize = texts.iter().map(|text| WARNING.as_str().len() + text.len()).sum();
    for value in texts.into_iter().flat_map(HeaderValue::try_from) {
        response.headers_mut().append(WARNING, value);
    }
    if !warnings.is_empty()
        && let Ok(value) =
            HeaderValue::try_from(as_messages(warnings, HEADER_BYTES_MAX.saturating_sub(taken)))
    {
        response.headers_mut().insert(MESSAGES, value);
    }
    response
}

/// The JSON of the warnings that fit into `room` bytes, in ASCII, followed by the number of the others.
fn as_messages(warnings: &[Message], room: usize) -> String {
    let ascii = |message: &Message| -> String {
        let escaped = |unit: u16| match u8::try_from(unit) {
            Ok(byte @ ..0x7f) => char::from(byte).to_string(),
            _ => format!("\\u{unit:04x}"),
        };
        serde_json::json!(message).to_string().encode_utf16().map(escaped).collect()
    };
    let mut bytes = 0;
    let fits = |json: &String| {
        bytes += json.len() + 1;
        bytes <= room
    };
    let mut items: Vec<String> = warnings.iter().map(ascii).take_while(fits).collect();
    let more = warnings.len() - items.len();
    items.extend((more > 0).then(|| ascii(&more_warnings(more))));
    format!("[{}]", items.join(","))
}

fn more_warnings(count: usize) -> Message {
    message!(more_warnings(count), "{count} more; see GET /v1/tenants/{{tenant}}/warnings")
}

/// The warnings that fit, in ASCII, followed by the number of the others.
fn header_values(warnings: &[Message]) -> Vec<String> {
    let mut bytes = 0;
    let fits = |text: &String| {
        bytes += WARNING.as_str().len() + text.len();
        bytes <= HEADER_BYTES_MAX
    };
    let escaped = warnings.iter().map(|text| text.escape_default().to_string());
    let mut values: Vec<String> = escaped.take_while(fits).collect();
    let more = warnings.len() - values.len();
    if more > 0 {
        values.push(more_warnings(more).text);
    }
    values
}

/// The report on `state` that this session may read.
pub fn report<'a>(session: &Session, state: &'a State) -> ReferenceReport<'a> {
    ReferenceReport { state, is_for_operator: session.is_operator() }
}

/// Commits configuration changes, and returns their log position. They are refused unless a resource still has the
/// `expected` version.
pub(crate) async fn configure_if(
    api: &Api,
    session: &Session,
    key: Option<IdempotencyKey>,
    expected: Option<StoredVersion>,
    changes: Vec<ConfigChange>,
) -> Result<Warned<u64>, Problem> {
    let command = match expected {
        Some(expected) => Command::ConfigureIf(Box::new(ConditionalChanges::new(expected, changes))),
        None => Command::Configure { changes },
    };
    configure(api, session, key, command).await
}

/// Like [`configure_if`], for a whole command.
pub async fn configure(
    api: &Api,
    session: &Session,
    key: Option<IdempotencyKey>,
    command: Command,
) -> Result<Warned<u64>, Problem> {
    let changes = command.config_changes().to_vec();
    printable::check_changes(&session.view, &changes).await?;
    check_emergency_references(session, &changes)?;
    let done = execute(api, session, key, command).await;
    let done = done.map_err(|problem| with_all_references(session, &changes, problem))?;
    let after = api.cluster.view();
    let mut warnings = report(session, &after).warnings(&session.view, changes.iter());
    warnings.extend(crate::guards::warnings(session, changes.iter()));
    Ok(Warned { value: done.position, warnings })
}

/// `apply` cannot check these references, because a large apply file is committed in parts. Any other refusal is left
/// to `apply`, which may have the stored response of an idempotent request.
fn check_emergency_references(session: &Session, changes: &[ConfigChange]) -> Result<(), Problem> {
    let is_affected = changes.iter().any(|change| setup::affected_tenant(change).is_some());
    if is_affected && session.view.check_changes(changes.iter()).is_ok() {
        report(session, &session.view).preview(changes.iter())?;
    }
    Ok(())
}

/// The stored refusal of a removal names only the first references, so a dry run finds all of them.
fn with_all_references(session: &Session, changes: &[ConfigChange], problem: Problem) -> Problem {
    if !matches!(changes, [ConfigChange::Remove { .. }]) {
        return problem;
    }
    match report(session, &session.view).preview(changes.iter()) {
        Err(Refusal::Invalid { field, why }) if problem.field.as_ref() == Some(&field) => {
            Problem::refused_value(field, &why)
        }
        Ok(_) | Err(_) => problem,
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn warnings_beyond_the_size_limit_are_counted() {
        let values = header_values(&vec!["w".repeat(84).into(); 100]);
        assert_eq!(values.len(), 31);
        assert_eq!(values[30], "70 more; see GET /v1/tenants/{tenant}/warnings");
        assert_eq!(header_values(&["a\nb".into()]), ["a\\nb"]);
    }

    #[test]
    fn the_messages_that_fit_are_json_in_ascii() {
        let warnings = vec![message!(missing(name = "Zoë 😀"), "{name} does not exist"); 3];
        let header = as_messages(&warnings, 300);
        let found: Vec<Message> = serde_json::from_str(&header).unwrap();
        assert!(header.is_ascii(), "{header}");
        assert_eq!(found, [warnings[0].clone(), warnings[1].clone(), more_warnings(1)]);
    }
}
