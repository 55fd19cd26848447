//! Drives the moves of tenants to other clusters. `tandem_state::moves` decides each task, and this job performs it.

use std::collections::BTreeMap;
use std::sync::{Mutex, MutexGuard, PoisonError};
use std::time::Duration;

use tandem_cluster::{Cluster, Copied};
use tandem_encoding::encode;
use tandem_integrations::{Egress, Method, RemoteError, send};
use tandem_state::moves::{
    ArrivalStep, Departure, DepartureStep, Destination, Late, MoveAction, MoveTask, forwarded_bindings,
    next_task,
};
use tandem_state::tenant_archive::ArchiveId;
use tandem_state::{State, TenantId};
use tokio::sync::{Semaphore, mpsc};

use crate::runner::{Failure, Job};

/// The new cluster ends a request after 30 s.
const TIMEOUT: Duration = Duration::from_secs(40);
const RESPONSE_MAX: usize = 4 << 20;
/// The new cluster's routes for a part of the archive, a stored file and a step.
const PART: &str = "tenant-archives?replace=true";
const FILE: &str = "tenant-moves?file=true";
const STEP: &str = "tenant-moves";
/// The bindings in one request, which becomes one log entry.
const BINDINGS_MAX: usize = 100;
/// The first copies that run at once. A frozen tenant's last copy never waits.
const COPIES_MAX: usize = 2;

pub(crate) struct Moves {
    egress: Egress,
    first_copies: Semaphore,
    /// The last complete copy by the move's ID. Without it, the next copy is a full one.
    copied: Mutex<BTreeMap<u64, Copied>>,
    /// The URL that has last responded, which is tried first.
    responders: Mutex<BTreeMap<u64, String>>,
}

fn lock<T>(mutex: &Mutex<T>) -> MutexGuard<'_, T> {
    mutex.lock().unwrap_or_else(PoisonError::into_inner)
}

impl Moves {
    pub(crate) fn new(egress: &Egress) -> Moves {
        let (copied, responders) = (Mutex::default(), Mutex::default());
        Moves { egress: egress.clone(), first_copies: Semaphore::new(COPIES_MAX), copied, responders }
    }

    fn cluster(&self) -> &Cluster {
        self.egress.cluster()
    }

    /// Whether the task that has begun for this row is still this node's. A cancellation changes the phase.
    fn is_due(&self, of: &Departure) -> bool {
        let (view, wanted) = (self.cluster().view(), (of.to.id, of.phase));
        self.cluster().is_leader()
            && view.moves.departures().values().any(|one| (one.to.id, one.phase) == wanted)
    }

    /// Sends one item to any node of the new cluster, which takes a repeated one once. Returns the reply's `next`.
    async fn post(&self, of: &Departure, route: &str, body: Vec<u8>) -> Result<Option<u64>, RemoteError> {
        let to = &of.to;
        let last = lock(&self.responders).get(&to.id).cloned();
        let mut urls: Vec<&str> = to.url.split(',').collect();
        urls.sort_by_key(|url| Some(*url) != last.as_deref());
        let mut failure = RemoteError::from("the move has no URL");
        for url in urls {
            if !self.is_due(of) {
                return Err("the move has another phase or leader".into());
            }
            match self.post_at(url, to, route, body.clone()).await {
                Ok(next) => {
                    lock(&self.responders).insert(to.id, url.to_owned());
                    return Ok(next);
                }
                Err(error) if error.is_refused() => return Err(error.context(url)),
                Err(error) => failure = error.context(url),
            }
        }
        Err(failure)
    }

    async fn post_at(
        &self,
        url: &str,
        to: &Destination,
        route: &str,
        body: Vec<u8>,
    ) -> Result<Option<u64>, RemoteError> {
        let url = format!("{url}/v1/{route}");
        let request = self.egress.request(TenantId::PROVIDER, Method::POST, &url)?;
        let response = send(request.bearer_auth(&to.token.0).body(body), TIMEOUT, RESPONSE_MAX).await?;
        let json = response.json()?;
        let expected = json.get(if route == PART { "stage" } else { "next" });
        match expected.filter(|_| response.status.is_success()) {
            Some(next) => Ok(next.as_u64()),
            None => {
                let detail = json.get("detail").and_then(|detail| detail.as_str());
                Err(response.error(detail.unwrap_or("the response is not a Tandem cluster's")))
            }
        }
    }

    async fn request(&self, of: &Departure, step: ArrivalStep) -> Result<Option<u64>, RemoteError> {
        self.post(of, STEP, encode(&(of.to.id, step))).await
    }

    /// Sends the tenant, or what has changed since the last copy.
    async fn copy(&self, tenant: TenantId, of: &Departure) -> Result<ArchiveId, RemoteError> {
        let (cluster, since) = (self.cluster().clone(), lock(&self.copied).remove(&of.to.id));
        let (is_partial, (sender, mut parts)) = (since.is_some(), mpsc::channel::<Vec<u8>>(1));
        let export = tokio::task::spawn_blocking(move || {
            let mut pass =
                |part| sender.blocking_send(part).map_err(|_| std::io::Error::other("the copy has ended"));
            cluster.export_tenant_parts(tenant, since.as_ref(), &mut pass)
        });
        while let Some(part) = parts.recv().await {
            // The new cluster may have lost the earlier copy, so only the refusal of a full one is final.
            let sent = self.post(of, PART, part).await;
            sent.map_err(|error| if is_partial { error.text.into() } else { error })?;
        }
        let copied = export.await?.map_err(|error| error.to_string())?;
        let id = copied.id;
        lock(&self.copied).insert(of.to.id, copied);
        Ok(id)
    }

    /// Lets the new cluster ring the phones before they have registered there.
    async fn send_bindings(&self, name: &str, of: &Departure) -> Result<(), RemoteError> {
        let (view, mut hosts) = (self.cluster().view(), BTreeMap::new());
        for node in view.nodes.records().values() {
            let found = tokio::net::lookup_host((node.sip_advertise.as_str(), 0)).await;
            hosts.extend(
                found
                    .into_iter()
                    .flatten()
                    .min_by_key(std::net::SocketAddr::is_ipv6)
                    .map(|address| (node.id, address.ip())),
            );
        }
        for phones in forwarded_bindings(&view, name, &hosts).chunks(BINDINGS_MAX) {
            self.request(of, ArrivalStep::Adopt(phones.to_vec())).await?;
        }
        Ok(())
    }

    async fn send_files(&self, items: &[Late], of: &Departure) -> Result<(), RemoteError> {
        for hash in items.iter().flat_map(Late::files).collect::<Vec<_>>() {
            let file = self.cluster().file(hash).await.map_err(|error| error.to_string())?;
            self.post(of, FILE, file.ok_or_else(|| format!("no reachable node has the file {hash}"))?)
                .await?;
        }
        Ok(())
    }

    /// Performs a task, and returns the step that records its result.
    async fn perform(
        &self,
        view: &State,
        name: &str,
        departure: &Departure,
        task: MoveTask,
    ) -> Result<DepartureStep, RemoteError> {
        match task {
            MoveTask::Copy => {
                let (tenant, _) = view.tenant_by_name(name).ok_or("the tenant is deleted")?;
                let _turn =
                    if view.is_moving(tenant) { None } else { self.first_copies.acquire().await.ok() };
                Ok(departure.after_copy(self.copy(tenant, departure).await?))
            }
            MoveTask::Request(request) => {
                if let ArrivalStep::Deliver(delivery) = &request {
                    self.send_files(&delivery.items, departure).await?;
                }
                let step = request.after_reply(self.request(departure, request.clone()).await?);
                if step == DepartureStep::Forward
                    && let Err(error) = self.send_bindings(name, departure).await
                {
                    // The tenant is active there, so nothing may hold up the forwarding for good.
                    if !error.is_refused() {
                        return Err(error);
                    }
                    tracing::warn!(tenant = name, %error, "a moved tenant's phones ring once they register again");
                }
                Ok(step)
            }
            MoveTask::Propose(step) => Ok(step),
        }
    }
}

impl Job for Moves {
    type Key = String;
    const NAME: &'static str = "tenant-moves";
    const INTERVAL: Duration = Duration::from_millis(500);
    const RETRY: Duration = Duration::from_secs(1);
    const RETRY_MAX: Duration = Duration::from_secs(8);
    const HAS_OWN_ALERT: bool = true;

    fn keys(&self) -> Vec<String> {
        let view = self.cluster().view();
        let unfinished = view.moves.departures().iter().filter(|(name, _)| view.moves.is_unfinished(name));
        let (names, ids): (Vec<String>, Vec<u64>) =
            unfinished.map(|(name, one)| (name.clone(), one.to.id)).unzip();
        lock(&self.copied).retain(|id, _| ids.contains(id));
        lock(&self.responders).retain(|id, _| ids.contains(id));
        let waiting = names.iter().map(|name| view.moves.waiting(name)).sum::<u64>();
        metrics::gauge!("tandem_move_backlog").set(f64::from(u32::try_from(waiting).unwrap_or(u32::MAX)));
        names
    }

    /// Goes on without a pause while each step changes the phase or shortens the backlog.
    async fn run(&self, name: &String, _: u32) -> Result<(), RemoteError> {
        let mut before = None;
        loop {
            let view = self.cluster().view();
            let known = view.moves.departures().get(name).zip(next_task(&view, name));
            let Some((departure, task)) = known else { return Ok(()) };
            let progress =
                Some((departure.phase, view.moves.backlog_of(name).next().map(|(first, _)| first)));
            if std::mem::replace(&mut before, progress) == progress {
                return Ok(());
            }
            let commit = |step| {
                crate::commit(self.cluster(), MoveAction::Depart(name.clone(), departure.to.id, step).into())
            };
            let done = match self.perform(&view, name, departure, task).await {
                Ok(step) => commit(step).await,
                Err(error) => Err(error),
            };
            if let Err(error) = done {
                if !self.is_due(departure) {
                    return Ok(());
                }
                commit(departure.after_failure(self.cluster().now(), &error.text, error.is_refused()))
                    .await?;
                // A move keeps its own back-off, whatever wait the new cluster asks for.
                return Err(error.text.into());
            }
        }
    }

    fn stand_by(&self) {
        metrics::gauge!("tandem_move_backlog").set(0.0);
    }

    fn log_failure(&self, name: &String, failure: &Failure, is_repeat: bool) {
        if !is_repeat {
            tracing::warn!(tenant = name, why = failure.error, "a step of a tenant's move has failed");
        }
    }
}
