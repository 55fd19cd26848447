//! The e-mail with the alerts that have begun or ended.

use tandem_state::State;
use tandem_state::alerts::{Alert, AlertSeverity};

use super::tracker::Changes;
use crate::TextMail;

/// The most alerts that one e-mail lists.
const LISTED_MAX: usize = 50;

pub(super) fn compose(id: String, to: &str, (view, node): (&State, &str), changes: &Changes) -> TextMail {
    let severity =
        |alert: &Alert| if alert.severity == AlertSeverity::Critical { "CRITICAL" } else { "Warning" };
    let raised = changes.raised.iter().map(|alert| (severity(alert), alert));
    let all: Vec<(&str, &Alert)> =
        raised.chain(changes.cleared.iter().map(|alert| (CLEARED, alert))).collect();
    let title = |(state, alert): &(&str, &Alert)| {
        let tenant =
            alert.tenant.map(|tenant| view.tenant_label(tenant)).filter(|name| *name != alert.subject);
        let of = tenant.map(|name| format!(" of {name}")).unwrap_or_default();
        format!("{state}: {} ({}{of})", alert.kind.name(), alert.subject)
    };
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
    TextMail { id, from: None, sender: "Tandem".to_owned(), to: to.to_owned(), subject, text }
}

const CLEARED: &str = "Cleared";

#[cfg(test)]
mod tests {
    use tandem_state::TenantId;
    use tandem_state::alerts::AlertKind;

    use super::*;

    #[test]
    fn the_subject_names_the_tenant() {
        let (view, tenant) = (State::default(), TenantId(1));
        let failed = Alert::critical(AlertKind::EmergencyCallFailed, "101", "Failed.").of(tenant);
        let changes = Changes { raised: vec![failed], cleared: Vec::new() };
        let subject = compose("1".into(), "ops@provider.example", (&view, "n1"), &changes).subject;
        assert_eq!(
            subject,
            format!("[Tandem] CRITICAL: emergency_call_failed (101 of {})", view.tenant_name(tenant))
        );
    }
}
