//! The e-mail with the alerts that have begun or ended.

use tandem_state::alerts::{Alert, AlertSeverity};

use super::tracker::Changes;
use crate::TextMail;

/// The most alerts that one e-mail lists.
const LISTED_MAX: usize = 50;

pub(super) fn compose(id: String, to: &str, node: &str, changes: &Changes) -> TextMail {
    let severity =
        |alert: &Alert| if alert.severity == AlertSeverity::Critical { "CRITICAL" } else { "Warning" };
    let raised = changes.raised.iter().map(|alert| (severity(alert), alert));
    let all: Vec<(&str, &Alert)> =
        raised.chain(changes.cleared.iter().map(|alert| (CLEARED, alert))).collect();
    let title =
        |(state, alert): &(&str, &Alert)| format!("{state}: {} ({})", alert.kind.name(), alert.subject);
    let more = if all.len() > 1 { format!(", and {} more", all.len() - 1) } else { String::new() };
    let subject = format!("[Tandem] {}{more}", all.first().map(title).unwrap_or_default());
    let paragraphs = all.iter().take(LISTED_MAX).map(|entry @ (state, alert)| match *state {
        CLEARED => format!("{}\nThis no longer applies: {}\n\n", title(entry), alert.message),
        _ => {
            let runbook = alert.kind.declaration().runbook;
            format!("{}\n{}\nWhat to do: tandem runbook {runbook}\n\n", title(entry), alert.message)
        }
    });
    let end = format!("Node {node} has sent this e-mail to all operators. The console lists all alerts.\n");
    let text = paragraphs.chain([end]).collect();
    TextMail { id, sender: "Tandem".to_owned(), to: to.to_owned(), subject, text }
}

const CLEARED: &str = "Cleared";
