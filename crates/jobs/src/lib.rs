//! Background jobs: invoicing, billing periods, e-mail, calendars, CDR feeds, the CDR catalogue, and the outbox of
//! tasks at number suppliers, payment gateways and redirect services.
//!
//! A job lists its due tasks and runs one. The [`runner`] handles everything else: leadership, the interval,
//! concurrency, back-off and metrics. The binary runs each [`Service`] under its supervisor, which restarts it after a
//! panic. Start reading at [`runner::Job`]. Deliveries to other systems, except SMS, go through one of two drivers:
//! `outbox` for independent items, and `cursors` for ordered ones.
//!
//! This crate never knows SIP, calls or actors.

mod agent_presence;
mod alerts;
mod archive_periods;
mod bundles;
mod calendars;
mod cdr_catalog;
mod cdr_feeds;
mod cdr_files;
mod certificates;
mod crm;
mod cursors;
mod emergency;
mod invitations;
mod invoice_backfill;
mod invoices;
mod mail;
mod missed_calls;
mod mobile_hours;
mod moves;
mod night_modes;
mod notices;
mod object_stores;
mod outbox;
mod payments;
mod periods;
mod privacy;
mod queue_reports;
mod redirects;
mod reviews;
pub mod runner;
mod skipped;
mod sms;
mod suppliers;
mod timetables;
mod transcripts;
mod webhooks;

use std::path::PathBuf;
use std::pin::Pin;
use std::sync::Arc;

use tandem_cluster::{Cluster, Reach};
use tandem_integrations::{Egress, RemoteError};
use tandem_state::alerts::{Alert, AlertKind};
use tandem_state::{Command, Outcome, Principal, Role};

pub use crate::invitations::ComposeInvitation;
pub use crate::mail::direct::TextMail;
use crate::outbox::{Commerce, Outbox};
use crate::runner::Job;

type JobFuture = Pin<Box<dyn Future<Output = ()> + Send>>;

/// A job with its runner, for a supervisor.
pub struct Service {
    /// The `service` label in metrics.
    pub name: &'static str,
    /// Starts the job from the beginning. The future never ends.
    pub start: Box<dyn Fn() -> JobFuture + Send + Sync>,
}

impl Service {
    /// A job that acts on other systems. In a restored copy, it waits until that takes its original's place.
    fn of<J: Job>(cluster: &Cluster, job: J) -> Service {
        Service::with_reach(Reach::Everything, cluster, job)
    }

    /// A job that changes only this cluster, or only a bucket that is not read-only.
    fn inside<J: Job>(cluster: &Cluster, job: J) -> Service {
        Service::with_reach(Reach::Nothing, cluster, job)
    }

    fn with_reach<J: Job>(reach: Reach, cluster: &Cluster, job: J) -> Service {
        let (cluster, job) = (cluster.clone(), Arc::new(job));
        let start = move || -> JobFuture {
            let (cluster, own, job) = (cluster.clone(), cluster.clone(), Arc::clone(&job));
            let alert = move |error: Option<&str>| {
                own.alert_board().set(J::NAME, error.map(|error| failing(&own, J::NAME, error)))
            };
            Box::pin(async move {
                cluster.until_reach(reach).await;
                runner::run(job, cluster.polls(), move || runs_leader_jobs(&cluster), alert).await
            })
        };
        Service { name: J::NAME, start: Box::new(start) }
    }
}

fn failing(cluster: &Cluster, job: &'static str, error: &str) -> Alert {
    let message = format!("The job {job} keeps failing on node {}: {error}", cluster.node_name());
    Alert::warning(AlertKind::JobFailing, job, message)
}

/// A witness leads only until a full node takes over, and starts no job meanwhile.
fn runs_leader_jobs(cluster: &Cluster) -> bool {
    cluster.is_leader() && cluster.role() != Role::Witness
}

/// The jobs of a full node.
pub fn full_node_jobs(egress: &Egress) -> Vec<Service> {
    let (cluster, calendars) = (egress.cluster(), calendars::Calendars::new(egress));
    vec![
        Service::inside(cluster, emergency::Reports::new(egress)),
        Service::of(cluster, Outbox::new(egress, mail::Mails::default())),
        Service::of(cluster, Outbox::new(egress, transcripts::Transcripts::default())),
        Service::of(cluster, object_stores::Mover::new(egress)),
        Service::of(cluster, bundles::Bundling::new(egress)),
        Service::of(cluster, object_stores::Backups::new(egress)),
        Service::of(cluster, object_stores::BackupChecks::new(egress)),
        Service::inside(cluster, object_stores::FileChecks::new(egress)),
        Service::inside(cluster, invoices::Invoicing(cluster.clone())),
        Service::inside(cluster, invoice_backfill::Backfilling::new(cluster)),
        Service::inside(cluster, periods::Periods(cluster.clone())),
        Service::of(cluster, certificates::Orders::new(egress)),
        Service::of(cluster, certificates::Advice(egress.clone())),
        Service::of(cluster, moves::Moves::new(egress)),
        Service::inside(cluster, agent_presence::AgentPresence(cluster.clone())),
        Service::inside(cluster, mobile_hours::MobileHours(cluster.clone())),
        Service::inside(cluster, night_modes::NightModeEnds(cluster.clone())),
        Service::of(cluster, timetables::Timetables::new(cluster)),
        Service::of(cluster, queue_reports::QueueReports(egress.clone())),
        Service::inside(cluster, reviews::Reviews(cluster.clone())),
        Service::of(cluster, Outbox::new(egress, Commerce(suppliers::Numbers::default()))),
        Service::of(cluster, Outbox::new(egress, Commerce(payments::Payments::default()))),
        Service::of(cluster, Outbox::new(egress, Commerce(redirects::Redirects::default()))),
        Service::of(cluster, Outbox::new(egress, Commerce(notices::Notices::default()))),
        Service::of(cluster, suppliers::PortOuts(egress.clone())),
        Service::of(cluster, suppliers::EmergencyAddresses(egress.clone())),
        Service::of(cluster, Outbox::new(egress, missed_calls::MissedCalls)),
        Service::of(cluster, sms::Sms(egress.clone())),
        Service::of(cluster, crm::CallLogging::new(egress)),
        Service::of(cluster, calendars::Fetch(Arc::clone(&calendars))),
        Service::inside(cluster, calendars::Status(calendars)),
    ]
}

/// The archive's index and the feed files, which every node keeps, erasure and retention, and the leader's CDR feeds.
/// `data` is the node's data directory.
pub fn cdr_exports(egress: &Egress, data: PathBuf) -> Vec<Service> {
    let cluster = egress.cluster();
    vec![
        Service::inside(cluster, archive_periods::Periods(cluster.clone())),
        Service::of(cluster, object_stores::History::new(egress)),
        Service::inside(cluster, cdr_catalog::Catalog(cluster.clone())),
        Service::inside(cluster, privacy::Privacy::new(cluster.clone(), data.clone())),
        Service::of(cluster, cdr_feeds::Feeds::new(egress)),
        Service::of(cluster, cdr_files::Files { cluster: cluster.clone(), data }),
    ]
}

/// The delivery of webhooks, and the retries of skipped items. `render` gives an event as the API shows it.
pub fn webhooks(
    egress: &Egress,
    render: fn(&tandem_state::State, &tandem_state::Event) -> serde_json::Value,
) -> [Service; 2] {
    [
        Service::of(egress.cluster(), webhooks::Webhooks { egress: egress.clone(), render }),
        Service::of(egress.cluster(), Outbox::new(egress, skipped::Redeliveries { render })),
    ]
}

/// The retries of invitations and welcome e-mails.
pub fn invitations(egress: &Egress, compose: ComposeInvitation) -> Service {
    Service::of(egress.cluster(), Outbox::new(egress, invitations::Invitations { compose }))
}

/// The collection of alerts, and their delivery to operators. `render` gives an alert as the API shows it.
pub fn alerts(
    egress: &Egress,
    render: fn(&tandem_state::State, &Alert) -> serde_json::Value,
) -> [Service; 3] {
    let (cluster, alerting) = (egress.cluster(), alerts::Alerting::new(egress, render));
    [
        Service::inside(cluster, alerts::Survey(Arc::clone(&alerting))),
        Service::inside(cluster, alerts::History::new(Arc::clone(&alerting))),
        Service::with_reach(Reach::Urgent, cluster, alerts::Notify(alerting)),
    ]
}

/// Opens the billing days and months that are due, without waiting for the job's interval.
pub async fn open_due_periods(cluster: &Cluster) -> Result<(), RemoteError> {
    run_once(periods::Periods(cluster.clone())).await
}

/// Issues the invoices that are due, without waiting for the job's interval.
pub async fn issue_due_invoices(cluster: &Cluster) -> Result<(), RemoteError> {
    run_once(invoices::Invoicing(cluster.clone())).await
}

async fn run_once(job: impl Job) -> Result<(), RemoteError> {
    for key in job.keys() {
        job.run(&key, 0).await?;
    }
    Ok(())
}

fn count_skipped(service: &'static str) {
    metrics::counter!("tandem_deliveries_skipped_total", "service" => service).increment(1);
}

/// Proposes a command with this node as the principal. After an error, the command may or may not have been applied.
async fn propose(cluster: &Cluster, command: Command) -> Result<Outcome, RemoteError> {
    match cluster.propose(Principal::Node(cluster.node_id()), None, command).await {
        Ok(committed) => Ok(committed.outcome),
        Err(error) => {
            metrics::counter!("tandem_proposals_unknown_total").increment(1);
            Err(format!("the cluster did not confirm the change: {error}").into())
        }
    }
}

/// Like [`propose`], but also treats a refusal as an error.
async fn commit(cluster: &Cluster, command: Command) -> Result<(), RemoteError> {
    propose(cluster, command).await?.map(drop).map_err(RemoteError::from)
}
