//! Mails each subscriber the queue reports of the last whole day, week or month.

use std::time::Duration;

use jiff::civil::Date;
use jiff::{Span, ToSpan};
use serde_json::{Value, json};
use tandem_billing::csv;
use tandem_billing::texts::Locale;
use tandem_cluster::archive::{ArchiveError, QueueQuery, QueueReportRow, QueuesBy};
use tandem_integrations::{Egress, RemoteError};
use tandem_state::commerce::recipients;
use tandem_state::config::{User, UserRole};
use tandem_state::queues::{QueueAction, ReportPeriod};
use tandem_state::tenants::{brand_for, branded_sender};
use tandem_state::{ClusterTime, State, TenantId};
use tandem_transport::smtp::Attachment;

use crate::TextMail;
use crate::runner::{Failure, Job};

/// A period is mailed this long after its end, when its last calls are over.
const DELAY_MS: u64 = 3 * 3_600_000;
const TIMEOUT: Duration = Duration::from_secs(40);
const FILES: [(QueuesBy, &str); 5] = [
    (QueuesBy::Queue, "queues"),
    (QueuesBy::Agent, "agents"),
    (QueuesBy::Hour, "hours"),
    (QueuesBy::Number, "numbers"),
    (QueuesBy::Outcome, "outcomes"),
];
const COLUMNS: &str = "key name offered answered abandoned overflowed missed service_level_percent answer_speed_s \
    longest_wait_s abandon_wait_s talk_s wrap_up_s handle_s available_s pause_s occupancy_percent scores score pauses";

/// A tenant and its user's address.
type Subscriber = (TenantId, String);

pub(crate) struct QueueReports(pub(crate) Egress);

/// The first day of the last whole period before `today`, and the day that follows it.
fn last_period(every: ReportPeriod, today: Date) -> [Date; 2] {
    let (end, length): (Date, Span) = match every {
        ReportPeriod::Day => (today, 1.day()),
        ReportPeriod::Week => {
            (today.saturating_sub(today.weekday().to_monday_zero_offset().days()), 1.week())
        }
        ReportPeriod::Month => (today.first_of_month(), 1.month()),
    };
    [end.saturating_sub(length), end]
}

/// The report that a subscriber is owed, as far as the user's present rights go.
fn due(view: &State, subscriber: &Subscriber) -> Option<QueueQuery> {
    let (mail, (tenant, email)) = (view.queues.report_mails().get(subscriber)?, subscriber);
    let user = view.find::<User>(*tenant, email).filter(|user| user.role >= UserRole::Supervisor)?;
    let mut query = QueueQuery::new(view, *tenant, view.time..view.time, QueuesBy::Queue);
    let today = query.local(ClusterTime(view.time.0.saturating_sub(DELAY_MS))).date();
    let [start, end] = last_period(mail.every, today)
        .map(|day| u64::try_from(day.to_zoned(query.zone.clone()).ok()?.timestamp().as_millisecond()).ok());
    query.period = ClusterTime(start?)..ClusterTime(end?);
    if user.role == UserRole::Supervisor {
        query.queues.clone_from(&user.queues);
    }
    let is_allowed = !view.is_staged(*tenant) && recipients::is_allowed(view, *tenant, email);
    (is_allowed && mail.mailed_until != Some(query.period.end)).then_some(query)
}

fn file(name: &str, rows: &[QueueReportRow]) -> Attachment {
    let line = |row: Value| csv::line(COLUMNS.split(' ').map(|column| row.get(column)));
    let lines = String::from_iter(rows.iter().map(|row| line(json!(row))));
    // Without the byte order mark, Excel misreads UTF-8.
    (
        format!("{name}.csv"),
        "text/csv",
        format!("\u{feff}{}\r\n{lines}", COLUMNS.replace(' ', ",")).into_bytes(),
    )
}

fn compose(view: &State, query: &QueueQuery, to: &str, queues: &[QueueReportRow]) -> TextMail {
    let (t, tenant) = (Locale::of_recipient(view, query.tenant, to), query.tenant);
    let ends = [query.period.start, ClusterTime(query.period.end.0.saturating_sub(1))];
    let mut days = ends.map(|at| t.day(&query.local(at).date().to_string())).to_vec();
    days.dedup();
    let subject = t.tr_with(
        "Queue report of {tenant}: {days}",
        &[("tenant", &view.tenant_label(tenant)), ("days", &days.join(" – "))],
    );
    let line = |row: &QueueReportRow| {
        let level = row.service_level_percent.unwrap_or(0);
        t.tr_with(
            "{queue}: {offered} offered, {answered} answered, {abandoned} abandoned, service level {level}%",
            &[
                ("queue", &row.name),
                ("offered", &row.offered),
                ("answered", &row.answered),
                ("abandoned", &row.abandoned),
                ("level", &level),
            ],
        )
    };
    let lines = match queues {
        [] => t.tr("The queues had no calls.").to_owned(),
        _ => Vec::from_iter(queues.iter().map(line)).join("\n"),
    };
    let end =
        t.tr("The files have the details. You can cancel this e-mail in the console, beside the reports.");
    let reader = to.replace(|c: char| !c.is_ascii_alphanumeric(), "-");
    TextMail {
        id: format!("queues.{tenant}.{}.{}.{reader}", query.period.start.0, query.period.end.0),
        sender: brand_for(view, &view.commerce, tenant).map_or("Tandem", |brand| &brand.name).to_owned(),
        from: branded_sender(view, tenant),
        to: to.to_owned(),
        subject,
        text: format!("{lines}\n\n{end}\n"),
    }
}

impl Job for QueueReports {
    type Key = Subscriber;
    const NAME: &'static str = "queue-reports";
    const INTERVAL: Duration = Duration::from_secs(5);
    const PAUSE: Duration = Duration::from_secs(600);
    const RETRY: Duration = Duration::from_secs(10);
    const RETRY_MAX: Duration = Duration::from_secs(900);
    const CONCURRENCY: usize = 2;
    const PER_TENANT: usize = 1;

    fn keys(&self) -> Vec<Subscriber> {
        let view = self.0.cluster().view();
        view.queues.report_mails().keys().filter(|one| due(&view, one).is_some()).cloned().collect()
    }

    async fn run(&self, subscriber: &Subscriber, _: u32) -> Result<(), RemoteError> {
        let ((tenant, to), cluster) = (subscriber, self.0.cluster().clone());
        let view = cluster.view();
        let Some(query) = due(&view, subscriber) else { return Ok(()) };
        let queries = FILES.map(|(by, _)| QueueQuery { by, ..query.clone() });
        let read = move || {
            queries.iter().map(|one| cluster.archive().queue_report(one, &|| cluster.view())).collect()
        };
        let reports: Result<Vec<Vec<QueueReportRow>>, ArchiveError> =
            tokio::task::spawn_blocking(read).await?;
        let reports = reports.map_err(|error| error.to_string())?;
        let files = Vec::from_iter(FILES.iter().zip(&reports).map(|((_, name), rows)| file(name, rows)));
        let mail = compose(&view, &query, to, reports.first().map_or(&[], Vec::as_slice));
        match mail.send_with(&self.0, &files, TIMEOUT).await {
            Err(error) if error.is_rejected() => {
                tracing::warn!(alert = "message_lost", %tenant, why = error.text, "a queue report was rejected");
            }
            sent => sent?,
        }
        crate::commit(self.0.cluster(), QueueAction::Mailed(to.clone(), query.period.end).of(*tenant)).await
    }

    fn tenant((tenant, _): &Subscriber) -> Option<TenantId> {
        Some(*tenant)
    }

    fn log_failure(&self, (tenant, _): &Subscriber, failure: &Failure, is_repeat: bool) {
        if !is_repeat {
            tracing::warn!(%tenant, why = failure.error, "cannot mail a queue report; will retry");
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_last_period_ends_no_later_than_today_begins() {
        for (every, today, expected) in [
            (ReportPeriod::Day, "2027-01-01", ["2026-12-31", "2027-01-01"]),
            (ReportPeriod::Week, "2027-01-03", ["2026-12-21", "2026-12-28"]),
            (ReportPeriod::Week, "2027-01-04", ["2026-12-28", "2027-01-04"]),
            (ReportPeriod::Month, "2027-03-31", ["2027-02-01", "2027-03-01"]),
        ] {
            assert_eq!(last_period(every, today.parse().unwrap()).map(|day| day.to_string()), expected);
        }
    }
}
