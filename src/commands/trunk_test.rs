//! `tandem trunks test`.

use std::time::Duration;

use tandem_api::List;
use tandem_api::views::{CheckResult, NewTrunkTestView, TrunkCheckView, TrunkTestState, TrunkTestView};

use super::trace::ladder;
use crate::cli::Format;
use crate::cli::trunks::TestArgs;
use crate::client::{Client, segment};
use crate::failure::refused;
use crate::output::{escape_controls, print, progress, show};

const POLL_INTERVAL: Duration = Duration::from_millis(500);

pub(super) async fn run(client: Client, args: &TestArgs) -> anyhow::Result<()> {
    let (path, format) = (format!("/v1/trunks/{}/tests", segment(&args.trunk)), args.remote.format());
    let order = NewTrunkTestView {
        did: args.did.clone(),
        via: args.via.clone().unwrap_or_default(),
        quick: args.quick,
    };
    let mut test: TrunkTestView = client.post(&path, &[], &order).await?;
    progress(&format!("calling {} through {}; this takes up to two minutes", args.did, args.trunk));
    let mut shown = 0;
    while test.state == TrunkTestState::Running {
        tokio::time::sleep(POLL_INTERVAL).await;
        let tests: List<TrunkTestView> = client.get(&path, &[]).await?;
        // A node that has yet to apply the test's start lists only older ones.
        test = tests.items.into_iter().find(|one| one.id == test.id).unwrap_or(test);
        for check in test.checks.iter().skip(shown) {
            if format == Format::Table { print(&line(check))? } else { progress(line(check).trim_end()) }
        }
        shown = shown.max(test.checks.len());
    }
    show(format, &test, |test| summary(test, args.full))?;
    let failed: Vec<&str> = failures(&test).map(|check| check.name.as_str()).collect();
    match test.state {
        TrunkTestState::Passed => Ok(()),
        TrunkTestState::Failed => Err(refused(
            format!("trunk {} fails at {}", args.trunk, failed.join(", ")),
            "follow the first remedy, and run the test again",
        )),
        _ => Err(refused("the node that conducted the test was lost", "run the test again")),
    }
}

fn failures(test: &TrunkTestView) -> impl Iterator<Item = &TrunkCheckView> {
    test.checks.iter().filter(|check| check.result == CheckResult::Fail)
}

fn line(check: &TrunkCheckView) -> String {
    let result = match check.result {
        CheckResult::Pass => "pass",
        CheckResult::Fail => "FAIL",
        CheckResult::Skipped => "skipped",
    };
    format!("{result:9}{:17}{}\n", check.name, escape_controls(&check.detail))
}

fn summary(test: &TrunkTestView, is_full: bool) -> String {
    let failure = |check: &TrunkCheckView| {
        let messages = if check.ladder.is_empty() { String::new() } else { ladder(&check.ladder, is_full) };
        format!("\n{}: {}\n{messages}", check.name, escape_controls(&check.remedy))
    };
    let cost = if test.cost.0 > 0 { format!(", which cost {}", test.cost) } else { String::new() };
    failures(test).map(failure).collect::<String>() + &format!("\n{} calls{cost}\n", test.calls)
}
