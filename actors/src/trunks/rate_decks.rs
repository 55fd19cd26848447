//! Imported price lists that this node has read: those that the state names, and no others.

use std::collections::{BTreeSet, HashMap};
use std::sync::{Arc, PoisonError, RwLock};
use std::time::Duration;

use tandem_encoding::{Rules, decode};
use tandem_state::FileHash;
use tandem_state::billing::rates::Rates;
use tandem_state::tables::NEWEST_APPLY_VERSION;
use tandem_switching::routing::rating::{self, PriceList};

use crate::node::LocalNode;

/// Between two looks for new ones.
const LOOK: Duration = Duration::from_millis(250);

#[derive(Default)]
pub(crate) struct PriceLists(RwLock<HashMap<FileHash, PriceList>>);

impl PriceLists {
    pub(crate) fn get(&self, file: FileHash) -> Option<PriceList> {
        self.0.read().unwrap_or_else(PoisonError::into_inner).get(&file).cloned()
    }

    /// Forgets what is not wanted any more, and says what is missing.
    fn missing(&self, wanted: &BTreeSet<FileHash>) -> Vec<FileHash> {
        let mut known = self.0.write().unwrap_or_else(PoisonError::into_inner);
        known.retain(|file, _| wanted.contains(file));
        wanted.iter().filter(|file| !known.contains_key(file)).copied().collect()
    }
}

pub(crate) async fn serve(node: Arc<LocalNode>, lists: Arc<PriceLists>) {
    let mut refused = BTreeSet::new();
    loop {
        let wanted: BTreeSet<FileHash> = rating::lists(&node.cluster.view()).collect();
        for file in lists.missing(&wanted) {
            match read(&node, file).await {
                Some(rates) => {
                    refused.remove(&file);
                    tracing::info!(%file, rows = rates.len(), "a price list is read");
                    let mut known = lists.0.write().unwrap_or_else(PoisonError::into_inner);
                    known.insert(file, Arc::new(rates));
                }
                None if refused.insert(file) => {
                    tracing::error!(%file, "a price list can't be had: calls go by the one before it");
                }
                None => {}
            }
        }
        tokio::time::sleep(LOOK).await;
    }
}

async fn read(node: &LocalNode, file: FileHash) -> Option<Rates> {
    let bytes = node.cluster.file(file).await.ok()??;
    let decoded = tokio::task::spawn_blocking(move || decode(&bytes, Rules(NEWEST_APPLY_VERSION)).ok());
    decoded.await.ok()?
}
