//! Measures ledger reconciliation time by ledger size. Prints one JSON line per size, with the median and the maximum
//! of five runs.
//!
//! `tandem-bench reconciliation`

use std::time::{Duration, Instant};

use tandem_cluster::{Cluster, init};
use tandem_state::billing::money::Money;
use tandem_state::config::{AccountSettings, ConfigChange, Limits, RateDeck, Tenant};
use tandem_state::tables::NEWEST_APPLY_VERSION;
use tandem_state::{Command, EntryKind, NewEntry, Principal, TenantId};

use crate::support::{self, Failed};

/// Concurrent proposals.
const WRITERS: u64 = 256;
const WAIT: Duration = Duration::from_secs(20);

#[tokio::main]
pub(crate) async fn main() -> Result<(), Failed> {
    let scratch = tempfile::tempdir()?;
    init(scratch.path())?;
    let node = Cluster::start(support::config("n1".into(), scratch.path().to_owned())).await?;
    if !node.announced(WAIT).await {
        return Err("the single node did not reach a quorum".into());
    }
    let principal = Principal::Node(node.node_id());
    let raise = Command::RaiseApplyVersion { to: NEWEST_APPLY_VERSION };
    node.propose(principal.clone(), None, raise).await?.outcome?;
    let ConfigChange::Put { tenant, .. } = support::tenant("acme", Limits::default()) else {
        return Err("expected a Put of a tenant".into());
    };
    let terms = AccountSettings { rate_deck: "retail".into(), ..AccountSettings::default() };
    let acme = Tenant {
        name: tenant,
        domain: "acme.example".into(),
        currency: "GBP".into(),
        account: Some(Box::new(terms)),
        ..Tenant::default()
    };
    let deck = RateDeck { name: "retail".into(), currency: "GBP".into(), ..RateDeck::default() };
    let changes = vec![ConfigChange::put("", deck), ConfigChange::tenant(acme)];
    node.propose(principal, None, Command::Configure { changes }).await?.outcome?;
    let mut written = 0;
    for wanted in [1_000, 10_000, 100_000] {
        let each = (wanted - written) / WRITERS;
        let tasks: Vec<_> = (0..WRITERS).map(|_| tokio::spawn(top_up(node.clone(), each))).collect();
        for task in tasks {
            task.await??;
        }
        written += each * WRITERS;
        // Applied entries are written to the archive shortly afterwards.
        tokio::time::sleep(Duration::from_secs(3)).await;
        let mut times_ms = [0.0; 5];
        for ms in &mut times_ms {
            let (view, archive, started) = (node.view(), node.archive(), Instant::now());
            let mismatches = archive.reconcile(&view)?;
            *ms = started.elapsed().as_secs_f64() * 1_000.0;
            if !mismatches.is_empty() {
                return Err(mismatches.join("; ").into());
            }
        }
        times_ms.sort_by(f64::total_cmp);
        let [_, _, median, _, longest] = times_ms;
        print_line(&format!(
            "{{\"entries\":{written},\"audit_ms\":{median:.1},\"longest_ms\":{longest:.1}}}"
        ));
    }
    node.shutdown().await;
    Ok(())
}

#[expect(clippy::print_stdout, reason = "the result")]
fn print_line(line: &str) {
    println!("{line}");
}

async fn top_up(node: Cluster, count: u64) -> Result<(), Failed> {
    for _ in 0..count {
        let (kind, amount) = (EntryKind::TopUp, Money(10_000));
        let entry = NewEntry { kind, amount, cdr: String::new(), reason: "a figure".into() };
        let paid = Command::PostEntry { tenant: TenantId(1), entry };
        node.propose(Principal::Node(node.node_id()), None, paid).await?.outcome?;
    }
    Ok(())
}
