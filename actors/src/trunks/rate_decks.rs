//! The cache of imported rate decks. It holds exactly the files that the replicated state refers to.

use std::collections::{BTreeSet, HashMap};
use std::sync::{Arc, PoisonError, RwLock};
use std::time::Duration;

use tandem_encoding::{ApplyVersion, decode};
use tandem_state::FileHash;
use tandem_state::alerts::{Alert, AlertKind};
use tandem_state::billing::rates::Rates;
use tandem_state::tables::NEWEST_APPLY_VERSION;
use tandem_switching::routing::rating::{self, LoadedRates};

use crate::node::LocalNode;

/// The interval between scans for new files.
const SCAN_INTERVAL: Duration = Duration::from_millis(250);

#[derive(Default)]
pub(crate) struct RateDeckCache(RwLock<HashMap<FileHash, LoadedRates>>);

impl RateDeckCache {
    pub(crate) fn get(&self, file: FileHash) -> Option<LoadedRates> {
        self.0.read().unwrap_or_else(PoisonError::into_inner).get(&file).cloned()
    }

    /// Evicts the files that are not in `wanted`, and returns those that are not loaded yet.
    fn missing(&self, wanted: &BTreeSet<FileHash>) -> Vec<FileHash> {
        let mut loaded = self.0.write().unwrap_or_else(PoisonError::into_inner);
        loaded.retain(|file, _| wanted.contains(file));
        wanted.iter().filter(|file| !loaded.contains_key(file)).copied().collect()
    }
}

pub(crate) async fn serve(node: Arc<LocalNode>, cache: Arc<RateDeckCache>) {
    let mut failed = BTreeSet::new();
    loop {
        let wanted: BTreeSet<FileHash> = rating::rate_deck_files(&node.cluster.view()).collect();
        for file in cache.missing(&wanted) {
            match read(&node, file).await {
                Some(rates) => {
                    failed.remove(&file);
                    tracing::info!(%file, rows = rates.len(), "rate deck loaded");
                    let mut loaded = cache.0.write().unwrap_or_else(PoisonError::into_inner);
                    loaded.insert(file, Arc::new(rates));
                }
                None if failed.insert(file) => {
                    tracing::error!(alert = "money_at_risk", %file, "cannot load a rate deck; calls are rated with its previous version");
                }
                None => {}
            }
        }
        // The log line's alert ends with its hold time, but calls are rated wrongly until the file loads.
        failed.retain(|file| wanted.contains(file));
        node.cluster.alert_board().set("rate decks", (!failed.is_empty()).then(|| unloaded(&node)));
        node.cluster.polls().pause(SCAN_INTERVAL).await;
    }
}

fn unloaded(node: &LocalNode) -> Alert {
    let name = node.cluster.node_name();
    let message = format!("Node {name} cannot load a rate deck, and rates calls with its previous version.");
    Alert::critical(AlertKind::MoneyAtRisk, name, message)
}

async fn read(node: &LocalNode, file: FileHash) -> Option<Rates> {
    let bytes = node.cluster.file(file).await.ok()??;
    let decoded =
        tokio::task::spawn_blocking(move || decode(&bytes, ApplyVersion(NEWEST_APPLY_VERSION)).ok());
    decoded.await.ok()?
}
