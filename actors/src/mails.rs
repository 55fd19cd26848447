//! E-mails. The log has those that are to be sent, so that they outlive every node; the leader sends them.

use std::collections::HashMap;
use std::sync::{Arc, Mutex, PoisonError};
use std::time::{Duration, Instant};

use tandem_billing::Document;
use tandem_state::config::{ConfigChange, Invoice, Mail, MailRelay, MailTls, Message};
use tandem_state::{Command, State, TenantId};
use tandem_switching::features::voicemail;
use tandem_transport::smtp::{self, Letter, MailError, Relay};
use tokio::task::{Id, JoinSet};

use crate::shared::Shared;

/// Between two looks for mails that are due.
const LOOK: Duration = Duration::from_secs(1);
/// After a fault a mail waits so long, and after each further one twice as long.
const RETRY: Duration = Duration::from_secs(5);
const RETRY_MAX: Duration = Duration::from_secs(1_800);
/// Mails that are sent at one time.
const AT_ONCE: usize = 8;
/// The time for a mail's first SMTP exchange. Each retry gets twice as much, so a slow server accepts it in the end.
const TIMEOUT: Duration = Duration::from_secs(20);
const TIMEOUT_MAX: Duration = Duration::from_secs(160);
/// A relay that timed out is tried last for this long.
const DEMOTED: Duration = Duration::from_secs(300);

/// A mail's tenant and id.
type Row = (TenantId, String);

struct Failure {
    tries: u32,
    retry_at: Instant,
    why: String,
}

/// When each relay last timed out.
#[derive(Clone, Default)]
struct SilentRelays(Arc<Mutex<HashMap<String, Instant>>>);

impl SilentRelays {
    fn add(&self, relay: &str) {
        self.0.lock().unwrap_or_else(PoisonError::into_inner).insert(relay.to_owned(), Instant::now());
    }

    fn names(&self) -> Vec<String> {
        let mut relays = self.0.lock().unwrap_or_else(PoisonError::into_inner);
        relays.retain(|_, since| since.elapsed() < DEMOTED);
        relays.keys().cloned().collect()
    }
}

/// The mails that the leader is sending or will try again. No mail waits for another one's exchange.
#[derive(Default)]
struct Outbox {
    sending: JoinSet<Result<(), String>>,
    rows: HashMap<Id, Row>,
    failed: HashMap<Row, Failure>,
    silent: SilentRelays,
}

pub(crate) async fn serve(shared: Arc<Shared>) {
    let mut outbox = Outbox::default();
    loop {
        match tokio::time::timeout(LOOK, outbox.sending.join_next_with_id()).await {
            Ok(Some(Ok((id, sent)))) => outbox.ended(id, sent),
            Ok(Some(Err(panic))) => outbox.ended(panic.id(), Err(panic.to_string())),
            Ok(None) => tokio::time::sleep(LOOK).await,
            Err(_) => {}
        }
        let (view, leads) = (shared.cluster.view(), shared.cluster.is_leader());
        outbox.failed.retain(|row, _| leads && view.config.mails.contains_key(row));
        shared.cluster.warn(
            "e-mail",
            outbox.faults(),
            "look at the relays under `mail_relays`; no mail is lost",
        );
        if leads {
            outbox.start_due(&shared, &view);
        }
    }
}

impl Outbox {
    fn start_due(&mut self, shared: &Arc<Shared>, view: &State) {
        let is_due = |row: &&Row| {
            self.failed.get(*row).is_none_or(|failure| failure.retry_at <= Instant::now())
                && !self.rows.values().any(|sending| sending == *row)
        };
        let room = AT_ONCE.saturating_sub(self.rows.len());
        for row in view.config.mails.keys().filter(is_due).take(room).cloned().collect::<Vec<_>>() {
            let tries = self.failed.get(&row).map_or(0, |failure| failure.tries);
            let timeout = TIMEOUT.saturating_mul(1 << tries.min(8)).min(TIMEOUT_MAX);
            let (shared, silent, mail) = (Arc::clone(shared), self.silent.clone(), row.clone());
            let task = self.sending.spawn(async move { send(&shared, &mail, &silent, timeout).await });
            self.rows.insert(task.id(), row);
        }
    }

    fn ended(&mut self, task: Id, sent: Result<(), String>) {
        let Some(row) = self.rows.remove(&task) else { return };
        let tries = self.failed.get(&row).map_or(0, |failure| failure.tries);
        let pause = RETRY.saturating_mul(1 << tries.min(12)).min(RETRY_MAX);
        if let Err(why) = &sent {
            metrics::counter!("tandem_mails_refused_total").increment(1);
            tracing::warn!(tenant = %row.0, message = row.1, why, retry_s = pause.as_secs(), "an e-mail waits");
        }
        // A mail that is done and still in the state, because its attachment is gone, must not be started in a loop.
        let why = sent.err().unwrap_or_default();
        self.failed.insert(row, Failure { tries: tries + 1, retry_at: Instant::now() + pause, why });
    }

    /// For `doctor`.
    fn faults(&self) -> impl Iterator<Item = String> {
        let failures = || self.failed.values().filter(|failure| !failure.why.is_empty());
        let next = failures().min_by_key(|failure| failure.retry_at);
        let waiting =
            next.map(|failure| format!("{} waiting for a retry: {}", failures().count(), failure.why));
        let silent =
            self.silent.names().into_iter().map(|relay| format!("relay {relay} timed out and is tried last"));
        waiting.into_iter().chain(silent)
    }
}

/// Submits a mail to the first relay that accepts it, and removes it from the state. If that removal fails, the mail is
/// sent again with the same `Message-ID`.
async fn send(
    shared: &Shared,
    (tenant, id): &Row,
    silent: &SilentRelays,
    timeout: Duration,
) -> Result<(), String> {
    let view = shared.cluster.view();
    let Some(due) = view.find::<Mail>(*tenant, id) else { return Ok(()) };
    let invoice = due.invoice().and_then(|number| view.find::<Invoice>(TenantId::PROVIDER, number));
    let message = view.find::<Message>(*tenant, id);
    let Some(file) = invoice.map(|invoice| invoice.document).or(message.map(|message| message.sound)) else {
        return Ok(());
    };
    let bytes = shared.cluster.file(file).await.map_err(|error| error.to_string())?;
    let bytes = bytes.ok_or("its file is at no node that can be reached")?;
    let written = |relay: &MailRelay| match (invoice, message) {
        (Some(invoice), _) => letter_with_invoice(&view, *tenant, invoice, relay, due, &bytes),
        (None, message) => letter(&view, *tenant, message?, relay, due, &bytes),
    };
    let mut why = "there is no mail relay: name one under `mail_relays`".to_owned();
    let (mut relays, demoted) =
        (Vec::from_iter(view.all_of::<MailRelay>(TenantId::PROVIDER)), silent.names());
    relays.sort_by_key(|relay| demoted.contains(&relay.name));
    for relay in relays {
        let Some((server, letter)) = server_of(relay).zip(written(relay)) else { continue };
        match smtp::send(&server, letter, timeout).await {
            Ok(()) => {
                metrics::counter!("tandem_mails_sent_total").increment(1);
                tracing::info!(%tenant, message = id, relay = relay.name, "an e-mail was sent");
                return forget(shared, &view, *tenant, id).await;
            }
            Err(error) => {
                if matches!(error, MailError::TimedOut(_)) {
                    tracing::warn!(relay = relay.name, %error, "a mail relay is silent: the others are tried first");
                    silent.add(&relay.name);
                }
                why = format!("{}: {error}", relay.name);
            }
        }
    }
    Err(why)
}

fn server_of(relay: &MailRelay) -> Option<Relay> {
    let (tls, host, port) = relay.place()?;
    let tls = match tls {
        MailTls::None => smtp::MailTls::None,
        MailTls::Later => smtp::MailTls::Later,
        MailTls::AtOnce => smtp::MailTls::AtOnce,
    };
    let login = relay.auth.as_ref().map(|login| (login.username.clone(), login.password.0.clone()));
    Some(Relay { host: host.to_owned(), port, tls, login })
}

fn letter(
    view: &State,
    tenant: TenantId,
    message: &Message,
    relay: &MailRelay,
    due: &Mail,
    sound: &[u8],
) -> Option<Letter> {
    let words = voicemail::words(view, tenant, message)?;
    Some(Letter {
        id: words.id,
        from: relay.from.clone(),
        from_name: words.sender,
        to: due.to.clone(),
        subject: words.subject,
        text: words.text,
        file: (words.file, message.media_type(), sound.to_vec()),
    })
}

fn letter_with_invoice(
    view: &State,
    tenant: TenantId,
    invoice: &Invoice,
    relay: &MailRelay,
    due: &Mail,
    document: &[u8],
) -> Option<Letter> {
    let (number, domain) = (&invoice.number, &view.tenant(tenant)?.domain);
    let document = Document::read(document)?;
    let text = format!(
        "Invoice {number} for {} to {} is attached: {} {}.\n",
        document.from, document.until, document.currency, document.total
    );
    let pdf = document.pdf(number)?;
    Some(Letter {
        id: format!("<invoice-{number}@{domain}>"),
        from: relay.from.clone(),
        from_name: document.issuer.first().cloned().unwrap_or_default(),
        to: due.to.clone(),
        subject: format!("Invoice {number}"),
        text,
        file: (format!("invoice-{number}.pdf"), "application/pdf", pdf),
    })
}

async fn forget(shared: &Shared, view: &State, tenant: TenantId, id: &str) -> Result<(), String> {
    let Some(tenant) = view.tenant(tenant) else { return Ok(()) };
    let changes = vec![ConfigChange::remove::<Mail>(tenant.name.clone(), id)];
    match shared.propose(Command::Configure { changes }).await {
        // With its message it is gone already.
        Some(_) => Ok(()),
        None => Err("it was sent, and the log does not know".to_owned()),
    }
}
