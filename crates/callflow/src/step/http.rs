//! The `http` step: a webhook on the customer's server chooses the outcome and sets variables.

use serde::{Deserialize, Serialize};
use tandem_encoding::Record;
use utoipa::ToSchema;

use super::{Action, Event, Kind};
use crate::duration::Span;
use crate::graph::{Then, is_name as is_outcome};
use crate::variables::{Variables, is_name};
use crate::{Reason, reason};

/// Calls a webhook, which chooses the outcome and can set variables. Tandem sends a POST with the JSON fields `call`,
/// `from`, `to` and `values`. The server replies with JSON such as `{"outcome": "passed", "values": {"mark": "87"}}`,
/// in which both fields are optional.
///
/// Outcomes:
///
/// - the `outcome` in the reply: 1 to 63 letters, digits, `-` and `_`. Without a next step, it uses that of `failed`.
/// - `done`: the reply has no `outcome`.
/// - `failed`: a timeout, a connection error, a status other than 2xx, or an invalid reply.
///
/// Example: `{"url": "https://example.com/result", "sends": ["pin"], "returns": ["mark"]}`.
#[derive(Debug, Clone, PartialEq, Eq, Record, Serialize, Deserialize, ToSchema)]
#[serde(default, deny_unknown_fields)]
pub struct Http {
    /// URL. An `https://` or `http://` URL of up to 500 characters, without credentials. Private addresses are refused
    /// unless the operator allows them in `inner_networks`. Required. Example: `"https://example.com/result"`.
    #[n(1)]
    pub url: String,
    /// Variables to send. The names of the variables in the request's `values`. Another step must set each of them.
    /// Example: `["number", "pin"]`.
    #[n(2)]
    pub sends: Vec<String>,
    /// Variables to receive. The names of the variables to take from the reply's `values`; others are ignored. Values
    /// are cut to 200 bytes. `sends` and `returns` together can name 20 variables. Example: `["mark"]`.
    #[n(3)]
    pub returns: Vec<String>,
    /// Timeout. How long to wait for the reply, from 1s to 30s. Example: `"5s"`.
    #[n(4)]
    #[schema(value_type = String)]
    pub timeout: Span,
}

/// A webhook request with its variables resolved.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct WebhookRequest {
    pub url: String,
    pub values: Variables,
    pub timeout: Span,
}

/// A webhook's reply. The default value stands for a failed request.
#[derive(Debug, Clone, PartialEq, Eq, Default)]
pub struct WebhookReply {
    pub outcome: String,
    pub values: Variables,
}

const URL_MAX: usize = 500;
const VARIABLES_MAX: usize = 20;

impl Default for Http {
    fn default() -> Self {
        Http { url: String::new(), sends: Vec::new(), returns: Vec::new(), timeout: Span::seconds(5) }
    }
}

impl Kind for Http {
    type StepState = ();

    const OUTCOMES: &'static str = "done, failed, whatever the server says";

    fn check(&self, _: &Then) -> Result<(), Reason> {
        let after_scheme = self.url.strip_prefix("https://").or_else(|| self.url.strip_prefix("http://"));
        let host = after_scheme
            .and_then(|after_scheme| after_scheme.split(['/', '?', '#']).next())
            .unwrap_or_default();
        if host.is_empty() || self.url.len() > URL_MAX || !self.url.bytes().all(|b| b.is_ascii_graphic()) {
            return Err(reason!(
                BadUrl as expects(example = "https://exams.example/result"),
                "`url` must be an HTTP URL of at most 500 characters, such as {example}",
                was = "`url` is nothing like https://exams.example/result"
            ));
        }
        if host.contains('@') {
            return Err(reason!(
                BadUrl as password_in_url,
                "`url` must not contain a password, because the API shows it",
                was = "`url` has a password in it, which would be shown"
            ));
        }
        let names = || self.sends.iter().chain(&self.returns);
        if let Some(invalid) = names().find(|name| !is_name(name)) {
            return Err(reason!(
                BadName as bad_characters(most = 32, characters = "a-z 0-9 _", item = invalid),
                "{invalid:?}: a variable name must be 1 to {most} of a-z, 0-9 and '_'",
                was = "{invalid:?}: a value's name is 1 to 32 of a-z, 0-9 and '_'"
            ));
        }
        if names().count() > VARIABLES_MAX {
            return Err(reason!(
                BadList as at_most(most = VARIABLES_MAX),
                "`sends` and `returns` name more than {VARIABLES_MAX} values"
            ));
        }
        let is_valid = (Span::seconds(1)..=Span::seconds(30)).contains(&self.timeout);
        if is_valid {
            Ok(())
        } else {
            Err(reason!(
                OutOfRange as out_of_range(least = "1s", most = "30s"),
                "`timeout` must be {least} to {most}",
                was = "the timeout is 1s to 30s"
            ))
        }
    }

    fn ends_with(&self, outcome: &str) -> bool {
        is_outcome(outcome)
    }

    /// An outcome that `then` does not list counts as a failure.
    fn fallback_outcome(outcome: &str) -> Option<&'static str> {
        (outcome != "done").then_some("failed")
    }

    /// A server can reply instantly.
    fn is_immediate(_: &str) -> bool {
        true
    }

    fn reads_variables(&self) -> Vec<&str> {
        self.sends.iter().map(String::as_str).collect()
    }

    fn sets_variables(&self) -> Vec<&str> {
        self.returns.iter().map(String::as_str).collect()
    }

    fn handle_event(&self, (): &mut (), event: Event, _: &Then) -> Vec<Action> {
        match event {
            Event::Started => {
                vec![Action::PrepareWebhook(self.url.clone(), self.sends.clone(), self.timeout)]
            }
            Event::WebhookReply(WebhookReply { outcome, values }) => {
                let returned = values.subset(&self.returns);
                let assignments = returned
                    .iter()
                    .map(|(name, value)| Action::SetVariable(name.to_owned(), value.to_owned()));
                let outcome = if is_outcome(&outcome) { outcome } else { "failed".to_owned() };
                assignments.chain([Action::End(outcome)]).collect()
            }
            _ => Vec::new(),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn exams() -> Http {
        let (sends, returns) = (vec!["number".into()], vec!["mark".into()]);
        Http { url: "https://exams.example/result?year=2026".into(), sends, returns, ..Http::default() }
    }

    #[test]
    fn the_webhook_chooses_the_outcome_and_sets_only_the_declared_variables() {
        let then = Then::new();
        let request = Action::PrepareWebhook(exams().url, vec!["number".into()], Span::seconds(5));
        assert_eq!(exams().handle_event(&mut (), Event::Started, &then), [request]);
        let returned =
            [("mark", "87"), ("other", "1")].map(|(name, value)| (name.to_owned(), value.to_owned()));
        let reply = |outcome: &str| WebhookReply {
            outcome: outcome.into(),
            values: returned.clone().into_iter().collect(),
        };
        let actions = exams().handle_event(&mut (), Event::WebhookReply(reply("passed")), &then);
        assert_eq!(actions, [Action::SetVariable("mark".into(), "87".into()), Action::End("passed".into())]);
        for invalid in ["", "no such\noutcome"] {
            let actions = exams().handle_event(&mut (), Event::WebhookReply(reply(invalid)), &then);
            assert_eq!(actions.last(), Some(&Action::End("failed".into())), "{invalid:?}");
        }
        assert_eq!(Http::fallback_outcome("passed"), Some("failed"));
    }

    #[test]
    fn invalid_settings_are_rejected() {
        let then = Then::new();
        assert_eq!(exams().check(&then), Ok(()));
        for invalid in [
            "",
            "exams.example",
            "ftp://exams.example",
            "https://",
            "https:///x",
            "http://a b",
            "https://me:pw@x.example",
        ] {
            assert!(Http { url: invalid.into(), ..exams() }.check(&then).is_err(), "{invalid}");
        }
        assert!(Http { sends: vec!["My PIN".into()], ..exams() }.check(&then).is_err());
        assert!(Http { timeout: Span::seconds(31), ..exams() }.check(&then).is_err());
    }
}
