//! Sends the e-mails about a missed call, and the text to its caller. The call history decides what was missed.

use std::time::Duration;

use tandem_billing::texts::Locale;
use tandem_cluster::Cluster;
use tandem_cluster::archive::{CallOutcome, History, Interaction};
use tandem_integrations::{Egress, RemoteError};
use tandem_state::calls::missed::MissedCallNotices;
use tandem_state::commerce::recipients;
use tandem_state::config::MailRelay;
use tandem_state::hours::LocalCalendar;
use tandem_state::numbers::class::is_mobile;
use tandem_state::outbox::{Task, TaskResult};
use tandem_state::sms::{NewSms, SmsAction};
use tandem_state::tenants::{brand_for, branded_sender};
use tandem_state::{NumberClass, Reply, State, TenantId};

use crate::TextMail;
use crate::outbox::{Handler, Key};
use crate::runner::Failure;

/// A text that is later than this would surprise the caller.
const TEXT_WITHIN_MS: u64 = 15 * 60_000;
/// The e-mails are given up after this time.
const MAIL_WITHIN_MS: u64 = 24 * 3_600_000;

pub(crate) struct MissedCalls;

impl Handler for MissedCalls {
    const NAME: &'static str = "missed-calls";
    const INTERVAL: Duration = Duration::from_secs(1);
    const CONCURRENCY: usize = 8;
    const PER_TENANT: usize = 2;
    const HAS_OWN_ALERT: bool = false;

    fn due(&self, view: &State) -> Vec<(Task, String)> {
        view.outbox.missed_calls().map(|task| (task.clone(), "mail relays".to_owned())).collect()
    }

    async fn perform(&self, egress: &Egress, key: &Key, _: u32) -> Result<TaskResult, RemoteError> {
        let Task::MissedCall(tenant, call) = key.task else { return Err("not a missed call".into()) };
        let (cluster, view) = (egress.cluster(), egress.cluster().view());
        let age_ms =
            view.outbox.tasks().get(&key.task).map_or(u64::MAX, |status| view.time.since_ms(status.since));
        if age_ms > MAIL_WITHIN_MS {
            tracing::warn!(alert = "message_lost", %tenant, %call, "the e-mail about a missed call was given up");
            return Ok(TaskResult::GivenUp("no mail relay has taken it within a day".to_owned()));
        }
        let archive = cluster.archive();
        let cdrs = tokio::task::spawn_blocking(move || archive.cdrs_of_call(call)).await?;
        let cdrs = cdrs.map_err(|error| error.to_string())?;
        let notices = cdrs.iter().find_map(|cdr| MissedCallNotices::of(&view, cdr));
        let Some(call) = History::new(&view, tenant).interaction(cdrs) else {
            // The CDRs reach the archive a moment after the task.
            return Ok(if age_ms < TEXT_WITHIN_MS {
                TaskResult::Pending(String::new())
            } else {
                TaskResult::Done
            });
        };
        let is_missed = matches!(call.outcome, CallOutcome::Missed | CallOutcome::Voicemail);
        let Some((did, notices)) = notices.filter(|_| is_missed) else { return Ok(TaskResult::Done) };
        if !notices.text.is_empty()
            && age_ms < TEXT_WITHIN_MS
            && is_domestic_mobile(&view, tenant, &call.from.number)
        {
            let (did, remote, text) = (did.to_owned(), call.from.number.clone(), notices.text.clone());
            text_caller(cluster, NewSms { tenant, did, remote, text, extension: String::new() }).await?;
        }
        // The mailbox has its own e-mail about a message.
        let has_mail = call.outcome == CallOutcome::Missed
            && view.all_of::<MailRelay>(TenantId::PROVIDER).next().is_some();
        let mut failure = None;
        for to in notices.emails.iter().filter(|to| has_mail && recipients::is_allowed(&view, tenant, to)) {
            match compose(&view, tenant, &call, to).send(egress).await {
                Ok(()) => count("email"),
                Err(error) if error.is_rejected() => {
                    tracing::warn!(alert = "message_lost", %tenant, why = error.text, "a missed call's e-mail was rejected");
                }
                Err(error) => failure = Some(error),
            }
        }
        failure.map_or(Ok(TaskResult::Done), Err)
    }

    fn warn(&self, cluster: &Cluster, failures: Vec<(&Key, &Failure)>) {
        let waiting =
            failures.first().map(|(_, one)| format!("{} waiting for a retry: {}", failures.len(), one.error));
        cluster.warn(Self::NAME, waiting.into_iter(), "check the relays under `mail_relays`");
    }
}

/// North America has no ranges for mobiles, so any domestic number there counts.
fn is_domestic_mobile(view: &State, tenant: TenantId, number: &str) -> bool {
    let Some(rules) = view.tenant(tenant).and_then(|config| config.dial_rules.as_ref()) else { return false };
    let is_home = number.strip_prefix('+').is_some_and(|digits| digits.starts_with(&rules.country));
    let class = NumberClass::for_account(None, number, None, &rules.country);
    is_home
        && matches!(class, NumberClass::Domestic | NumberClass::Mobile)
        && (rules.country == "1" || is_mobile(number))
}

/// A refusal, such as that after STOP or without credit, is final.
async fn text_caller(cluster: &Cluster, sms: NewSms) -> Result<(), RemoteError> {
    let tenant = sms.tenant;
    match crate::propose(cluster, SmsAction::TextCaller(sms).into()).await? {
        Ok(Reply::SmsQueued(_)) => count("text"),
        Ok(_) => {}
        Err(refusal) => {
            count("text_refused");
            tracing::info!(%tenant, %refusal, "the text after a missed call was refused");
        }
    }
    Ok(())
}

fn count(kind: &'static str) {
    metrics::counter!("tandem_missed_call_notices_total", "kind" => kind).increment(1);
}

fn compose(view: &State, tenant: TenantId, call: &Interaction, to: &str) -> TextMail {
    let (t, from) = (Locale::of_recipient(view, tenant, to), &call.from);
    let caller = match (from.number.contains(|c: char| c.is_ascii_digit()), from.name.as_str()) {
        (false, _) => t.tr("an unknown caller").to_owned(),
        (true, "") => from.number.clone(),
        (true, name) => format!("{name} ({})", from.number),
    };
    let time =
        LocalCalendar::of(view, tenant).local(call.start).strftime(t.tr("%A, %-d %B %Y, %H:%M")).to_string();
    let values: [(&str, &dyn std::fmt::Display); 3] =
        [("caller", &caller), ("number", &call.dialled.number), ("time", &time)];
    TextMail {
        id: format!("missed.{}.{}", call.id, to.replace(|c: char| !c.is_ascii_alphanumeric(), "-")),
        sender: brand_for(view, &view.commerce, tenant).map_or("Tandem", |brand| &brand.name).to_owned(),
        from: branded_sender(view, tenant),
        to: to.to_owned(),
        subject: t.tr_with("Missed call from {caller}", &[("caller", &caller)]),
        text: t.tr_with("Nobody answered a call from {caller} to {number} on {time}.", &values) + "\n",
    }
}
