//! The gauges of the object stores. Every full node exports them, so that an alert does not depend on the leader.

use std::collections::BTreeSet;
use std::sync::{Mutex, PoisonError};

use tandem_cluster::Cluster;
use tandem_state::State;

/// The names of the stores that have series.
#[derive(Default)]
pub(super) struct Gauges(Mutex<BTreeSet<String>>);

impl Gauges {
    /// The series of a removed store fall to 0.
    pub(super) fn update(&self, cluster: &Cluster) {
        let view = cluster.view();
        let names = view.object_stores.contents().keys().cloned().collect();
        let mut known = self.0.lock().unwrap_or_else(PoisonError::into_inner);
        let former = std::mem::replace(&mut *known, names);
        known
            .union(&former)
            .for_each(|name| set(&view, name, view.object_stores.backup_age_ms(name, cluster.now())));
    }
}

fn set(view: &State, name: &str, age_ms: Option<u64>) {
    let (files, bytes) =
        view.object_stores.store_contents(name).map_or((0, 0), |contents| (contents.files, contents.bytes));
    let max_age_ms = view.object_store(name).and_then(|store| store.backup_max_age_ms());
    let seconds = |ms: Option<u64>| ms.unwrap_or_default() as f64 / 1e3;
    metrics::gauge!("tandem_object_store_files", "store" => name.to_owned()).set(files as f64);
    metrics::gauge!("tandem_object_store_bytes", "store" => name.to_owned()).set(bytes as f64);
    metrics::gauge!("tandem_backup_age_seconds", "store" => name.to_owned()).set(seconds(age_ms));
    metrics::gauge!("tandem_backup_max_age_seconds", "store" => name.to_owned()).set(seconds(max_age_ms));
}
