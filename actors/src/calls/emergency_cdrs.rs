//! Hands the CDRs of emergency calls that the Raft log lacks to the cluster runtime, which stores them.

use std::collections::BTreeSet;
use std::sync::Arc;
use std::time::Duration;

use tandem_switching::call::provisional_cdr;

use super::Calls;

const INTERVAL: Duration = Duration::from_millis(250);

pub(crate) async fn serve(calls: Arc<Calls>) {
    let (cluster, mut ids) = (&calls.node.cluster, BTreeSet::new());
    loop {
        cluster.polls().pause(INTERVAL).await;
        ids.extend(cluster.unreported_emergency_calls().iter().map(|call| call.id));
        let cdr_of = |id| calls.call(id)?.with(|call| provisional_cdr(call, cluster.now()));
        let cdrs = Vec::from_iter(ids.into_iter().filter_map(cdr_of));
        ids = cdrs.iter().map(|cdr| cdr.id).collect();
        cluster.emergency_cdrs().set_running(cdrs);
    }
}
