//! The `http` step: a webhook on the customer's server chooses the outcome and sets variables.

use serde::{Deserialize, Serialize};
use tandem_encoding::Record;
use utoipa::ToSchema;

use super::{Event, Kind, Wish};
use crate::duration::Span;
use crate::graph::{Then, is_name as is_outcome};
use crate::variables::{Values, is_name};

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
pub struct Question {
    pub url: String,
    pub values: Values,
    pub timeout: Span,
}

/// A webhook's reply. The default value stands for a failed request.
#[derive(Debug, Clone, PartialEq, Eq, Default)]
pub struct Answer {
    pub outcome: String,
    pub values: Values,
}

const URL_MAX: usize = 500;
const VALUES_MAX: usize = 20;

impl Default for Http {
    fn default() -> Self {
        Http { url: String::new(), sends: Vec::new(), returns: Vec::new(), timeout: Span::seconds(5) }
    }
}

impl Kind for Http {
    type Stand = ();

    const OUTCOMES: &'static str = "done, failed, whatever the server says";

    fn check(&self, _: &Then) -> Result<(), String> {
        let place = self.url.strip_prefix("https://").or_else(|| self.url.strip_prefix("http://"));
        let host = place.and_then(|place| place.split(['/', '?', '#']).next()).unwrap_or_default();
        if host.is_empty() || self.url.len() > URL_MAX || !self.url.bytes().all(|b| b.is_ascii_graphic()) {
            return Err("`url` is nothing like https://exams.example/result".to_owned());
        }
        if host.contains('@') {
            return Err("`url` has a password in it, which would be shown".to_owned());
        }
        let names = || self.sends.iter().chain(&self.returns);
        if let Some(odd) = names().find(|name| !is_name(name)) {
            return Err(format!("{odd:?}: a value's name is 1 to 32 of a-z, 0-9 and '_'"));
        }
        if names().count() > VALUES_MAX {
            return Err(format!("`sends` and `returns` name more than {VALUES_MAX} values"));
        }
        let fits = (Span::seconds(1)..=Span::seconds(30)).contains(&self.timeout);
        if fits { Ok(()) } else { Err("the timeout is 1s to 30s".to_owned()) }
    }

    fn ends_with(&self, outcome: &str) -> bool {
        is_outcome(outcome)
    }

    /// An outcome that `then` does not list counts as a failure.
    fn instead_of(outcome: &str) -> Option<&'static str> {
        (outcome != "done").then_some("failed")
    }

    /// A server can reply instantly.
    fn is_at_once(_: &str) -> bool {
        true
    }

    fn needs(&self) -> Vec<&str> {
        self.sends.iter().map(String::as_str).collect()
    }

    fn gives(&self) -> Vec<&str> {
        self.returns.iter().map(String::as_str).collect()
    }

    fn take(&self, (): &mut (), event: Event, _: &Then) -> Vec<Wish> {
        match event {
            Event::Began => vec![Wish::Ask(self.url.clone(), self.sends.clone(), self.timeout)],
            Event::Answered(Answer { outcome, values }) => {
                let given = values.only(&self.returns);
                let kept = given.iter().map(|(name, value)| Wish::Keep(name.to_owned(), value.to_owned()));
                let outcome = if is_outcome(&outcome) { outcome } else { "failed".to_owned() };
                kept.chain([Wish::End(outcome)]).collect()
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
    fn the_server_chooses_the_outcome_and_gives_the_values_that_were_agreed() {
        let then = Then::new();
        let asked = Wish::Ask(exams().url, vec!["number".into()], Span::seconds(5));
        assert_eq!(exams().take(&mut (), Event::Began, &then), [asked]);
        let given = [("mark", "87"), ("other", "1")].map(|(name, value)| (name.to_owned(), value.to_owned()));
        let answer =
            |outcome: &str| Answer { outcome: outcome.into(), values: given.clone().into_iter().collect() };
        let said = exams().take(&mut (), Event::Answered(answer("passed")), &then);
        assert_eq!(said, [Wish::Keep("mark".into(), "87".into()), Wish::End("passed".into())]);
        for odd in ["", "no such\noutcome"] {
            let said = exams().take(&mut (), Event::Answered(answer(odd)), &then);
            assert_eq!(said.last(), Some(&Wish::End("failed".into())), "{odd:?}");
        }
        assert_eq!(Http::instead_of("passed"), Some("failed"));
    }

    #[test]
    fn odd_settings_are_refused() {
        let then = Then::new();
        assert_eq!(exams().check(&then), Ok(()));
        for odd in [
            "",
            "exams.example",
            "ftp://exams.example",
            "https://",
            "https:///x",
            "http://a b",
            "https://me:pw@x.example",
        ] {
            assert!(Http { url: odd.into(), ..exams() }.check(&then).is_err(), "{odd}");
        }
        assert!(Http { sends: vec!["My PIN".into()], ..exams() }.check(&then).is_err());
        assert!(Http { timeout: Span::seconds(31), ..exams() }.check(&then).is_err());
    }
}
