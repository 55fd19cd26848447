//! The settings of a queue for its agents and supervisors: outcome codes, survey, screen pop and thresholds.

use std::collections::BTreeSet;

use serde::{Deserialize, Serialize};
use tandem_callflow::reason;
use tandem_encoding::Record;
use utoipa::ToSchema;

use crate::config::credentials::check_url;
use crate::config::{Queue, ValidationError};

const OUTCOMES_MAX: usize = 50;
const OUTCOME_BYTES_MAX: usize = 64;

/// The values at which the wallboard marks a queue. If omitted, an existing queue keeps them; an empty object removes
/// them.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Record, Serialize, Deserialize, ToSchema)]
#[serde(default, deny_unknown_fields)]
pub struct QueueThresholds {
    /// Waiting callers. The wallboard marks this many, and more. Example: `5`.
    #[n(1)]
    #[serde(skip_serializing_if = "Option::is_none")]
    pub waiting: Option<u32>,
    /// Longest wait. The wallboard marks a wait of this many seconds, and a longer one. Example: `120`.
    #[n(2)]
    #[serde(skip_serializing_if = "Option::is_none")]
    pub wait_s: Option<u32>,
    /// Service level. The wallboard marks a percentage below this one. Example: `80`.
    #[n(3)]
    #[serde(skip_serializing_if = "Option::is_none")]
    pub service_level_percent: Option<u32>,
}

impl Queue {
    /// The placeholders of `screen_pop`.
    pub const PLACEHOLDERS: [&str; 5] = ["{caller}", "{dialled}", "{queue}", "{agent}", "{call}"];

    pub fn outcome_codes(&self) -> &[String] {
        self.outcomes.as_deref().unwrap_or_default()
    }

    pub(super) fn check_workplace(&self) -> Result<(), ValidationError> {
        let (codes, url) = (self.outcome_codes(), self.screen_pop.as_deref().unwrap_or_default());
        check_url("screen_pop", url)?;
        let is_line = |code: &String| {
            !code.trim().is_empty() && code.len() <= OUTCOME_BYTES_MAX && !code.contains(char::is_control)
        };
        let rest = Queue::PLACEHOLDERS.iter().fold(url.to_owned(), |rest, known| rest.replace(known, ""));
        let (field, why) = if codes.len() > OUTCOMES_MAX {
            (
                "outcomes",
                reason!(BadList as at_most(most = OUTCOMES_MAX), "has more than {OUTCOMES_MAX} entries"),
            )
        } else if !codes.iter().all(is_line) {
            (
                "outcomes",
                reason!(
                    BadFormat as bad_line(least = 1, most = OUTCOME_BYTES_MAX),
                    "must each be one line of {least} to {OUTCOME_BYTES_MAX} bytes"
                ),
            )
        } else if BTreeSet::from_iter(codes).len() < codes.len() {
            ("outcomes", reason!(Duplicate, "must not have an entry twice"))
        } else if rest.contains(['{', '}']) {
            (
                "screen_pop",
                reason!(
                    BadFormat as not_among(choices = Queue::PLACEHOLDERS.join(", ")),
                    "can have only the placeholders {choices}"
                ),
            )
        } else if url.split(['/', '?', '#']).nth(2).is_some_and(|host| host.contains('{')) {
            (
                "screen_pop",
                reason!(
                    BadUrl as placeholder_in_host,
                    "must not have a placeholder in its host, which a caller could then choose"
                ),
            )
        } else if self.thresholds.is_some_and(|all| all.service_level_percent > Some(100)) {
            (
                "thresholds",
                reason!(
                    OutOfRange as out_of_range(least = 0, most = 100),
                    "must have a `service_level_percent` from {least} to {most}"
                ),
            )
        } else {
            return Ok(());
        };
        Err(ValidationError::new(field, why))
    }
}
