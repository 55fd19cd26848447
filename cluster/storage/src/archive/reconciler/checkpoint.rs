//! Keeps the sums of a reconciliation on the disk, so that a restart does not read years of records again.

use std::path::Path;

use serde::{Deserialize, Serialize};
use tandem_state::{State, TenantId};

use super::{Reconciler, Sums};
use crate::archive::Archive;
use crate::segment::{Cursor, replace_file};

const FILE: &str = "reconciliation.json";
/// A restart reads at most about this many records again.
const RECORDS_BETWEEN: u64 = 100_000;
/// Another release may sum differently.
const RELEASE: &str = env!("CARGO_PKG_VERSION");

#[derive(Serialize, Deserialize)]
struct Checkpoint {
    release: String,
    /// The number of records and the hash chain of each stream.
    heads: [(u64, [u8; 32]); 3],
    sums: Vec<(u32, Sums)>,
}

impl Reconciler {
    /// Goes on from the checkpoint if the archive has the records that it has summed, or else from the start. Blocks.
    pub fn resumed(data: &Path, archive: &Archive) -> Reconciler {
        let mut reconciler = Reconciler::default();
        let stored =
            serde_json::from_slice::<Checkpoint>(&std::fs::read(data.join(FILE)).unwrap_or_default());
        let Some(Checkpoint { heads, sums, .. }) = stored.ok().filter(|one| one.release == RELEASE) else {
            return reconciler;
        };
        for (tally, (count, chain)) in
            reconciler.tallies.iter_mut().zip(heads).filter(|(_, (count, _))| *count > 0)
        {
            let last = archive.shared.stored_from(tally.stream, count - 1, 1).unwrap_or_default();
            if last.first().and_then(|last| last.chain()) != Some(chain) {
                return Reconciler::default();
            }
            tally.cursor = Cursor::at(count);
        }
        reconciler.sums = sums.into_iter().map(|(tenant, sums)| (TenantId(tenant), sums)).collect();
        Reconciler { saved: heads.map(|(count, _)| count), ..reconciler }
    }

    /// The sums must be those of `state`. Blocks.
    pub fn save_if_due(&mut self, data: &Path, state: &State) {
        let records: u64 = self.tallies.iter().map(|tally| state.archive.count(tally.stream)).sum();
        if records >= self.saved.iter().sum::<u64>() + RECORDS_BETWEEN {
            self.save(data, state);
        }
    }

    pub fn save(&mut self, data: &Path, state: &State) {
        let heads = self.tallies.each_ref().map(|tally| state.archive.head(tally.stream));
        let checkpoint = Checkpoint {
            release: RELEASE.to_owned(),
            heads: heads.map(|head| (head.count, head.chain)),
            sums: self.sums.iter().map(|(tenant, sums)| (tenant.0, *sums)).collect(),
        };
        if let Err(error) =
            replace_file(&data.join(FILE), &serde_json::to_vec(&checkpoint).unwrap_or_default())
        {
            tracing::warn!(%error, "cannot store the sums of the reconciliation");
        }
        self.saved = heads.map(|head| head.count);
    }
}
