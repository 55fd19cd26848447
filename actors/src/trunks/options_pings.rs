//! Carriers are asked by OPTIONS whether they are there, where their trunks say so. An address that does not answer is avoided as one is that
//! takes no calls: there is one view of who is there.

use std::collections::HashMap;
use std::net::SocketAddr;
use std::sync::{Arc, Mutex, PoisonError};
use std::time::{Duration, Instant};

use tandem_callflow::Span;
use tandem_state::TenantId;
use tandem_state::config::Trunk;
use tandem_switching::endpoint::Input;
use tandem_switching::endpoint::dialog::DialogId;
use tandem_switching::routing::trunks;

use crate::shared::Shared;

/// Questions without an answer.
#[derive(Default)]
pub(crate) struct Pings(Mutex<HashMap<DialogId, SocketAddr>>);

/// Between two looks for trunks that are to be asked.
const LOOK: Duration = Duration::from_secs(1);
/// A carrier that is there answers within this time; a question that is lost is repeated meanwhile.
const PATIENCE: Duration = Duration::from_secs(5);

impl Pings {
    fn with<T>(&self, act: impl FnOnce(&mut HashMap<DialogId, SocketAddr>) -> T) -> T {
        act(&mut self.0.lock().unwrap_or_else(PoisonError::into_inner))
    }

    /// Whoever answers is there, whatever he says.
    pub(crate) fn answered(&self, shared: &Shared, dialog: DialogId) {
        if let Some(address) = self.with(|open| open.remove(&dialog)) {
            shared.hops.forgive(address);
        }
    }
}

pub(crate) async fn serve(shared: Arc<Shared>) {
    let mut asked: HashMap<String, Instant> = HashMap::new();
    loop {
        tokio::time::sleep(LOOK).await;
        let view = shared.cluster.view();
        let trunks: Vec<&Trunk> = view.all_of::<Trunk>(TenantId::PROVIDER).collect();
        asked.retain(|name, _| trunks.iter().any(|trunk| trunk.name == *name));
        let troubled = |trunk: &&Trunk| {
            Some(format!("{} {}", trunk.name, trunks::trouble(&shared.known(&view), trunk)?))
        };
        let faults = trunks.iter().filter(|trunk| !trunk.prefixes.is_empty()).filter_map(troubled);
        shared.cluster.warn("ways to carriers", faults, "look at the trunk's `proxy`, then ask the carrier");
        for trunk in trunks {
            let Some(Span(every_ms)) = trunk.options_ping else { continue };
            let is_due = |at: &Instant| at.elapsed() >= Duration::from_millis(every_ms);
            if shared.lease.holds() && asked.get(&trunk.name).is_none_or(is_due) {
                asked.insert(trunk.name.clone(), Instant::now());
                ask(&shared, trunk);
            }
        }
    }
}

fn ask(shared: &Arc<Shared>, trunk: &Trunk) {
    let view = shared.cluster.view();
    let known = shared.known(&view);
    let Some(under) = known.lease.epoch else { return };
    for (dialog, message, flow) in trunks::pings(&known, trunk, &shared.settings.product) {
        let address = flow.remote;
        shared.pings.with(|open| open.insert(dialog, address));
        shared.endpoints.tell(Input::Request { message, flow, under });
        let shared = Arc::clone(shared);
        tokio::spawn(async move {
            tokio::time::sleep(PATIENCE).await;
            if shared.pings.with(|open| open.remove(&dialog)).is_some() {
                shared.hops.avoid(address);
            }
        });
    }
}
