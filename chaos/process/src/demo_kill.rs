//! `make demo-kill`: sets up ten calls, kills their node with SIGKILL, and prints a table of each call's parties, its
//! node before and after, its audio gap, how it ended, and its CDR. Everything except the CDR is observed at the
//! phones.

use crate::history::{History, PhoneGroup};
use crate::network::NetworkMode;
use crate::print_line;
use crate::run::{self, RunResult, remove_data};
use crate::script::Script;
use serde_json::Value;
use std::path::Path;
use tandem_test_phones::monitor::{Call, Kind, Silence};

const SCRIPT: &str = include_str!("demo_kill/script.yaml");

/// Runs the demo and returns whether it passed.
pub(crate) fn run(program: &Path, dir: &Path) -> anyhow::Result<bool> {
    let script =
        Script::parse("demo-kill", SCRIPT, 1).map_err(|(line, why)| anyhow::anyhow!("line {line}: {why}"))?;
    print_line(
        "Starting three nodes and ten calls on n1, then killing n1 with SIGKILL. This takes about 30 seconds.",
    );
    let result = run::run(&script, 1, &NetworkMode::Loopback, program, dir);
    summary(&result).iter().for_each(|line| print_line(line));
    if result.passed() {
        remove_data(dir);
    }
    Ok(result.passed())
}

fn summary(result: &RunResult) -> Vec<String> {
    let history = &result.history;
    let mut lines: Vec<String> =
        history.run_errors.iter().map(|trouble| format!("Run error: {trouble}")).collect();
    if let Some(fault) = history.faults.first() {
        let down = history.down_intervals(0).first().map(|(from, _)| history.format_time(*from));
        let down = down.unwrap_or_else(|| "no point".to_owned());
        lines.push(format!(
            "n1 was killed at {} and declared down by the other nodes at {down}.",
            history.format_time(fault.from_ms)
        ));
    }
    lines.push(String::new());
    lines.push(format!(
        "{:<22} {:<14} {:>17} {:>17}  {:<22} {}",
        "call", "node", "caller heard", "callee heard", "how it ended", "CDR"
    ));
    for phones in history.long_call_groups() {
        lines.extend(phones.observed.calls.iter().map(|call| describe(history, phones, call)));
    }
    lines.push(String::new());
    for (invariant, judgement) in &result.results {
        let (verdict, details) = match (judgement.holds(), judgement.is_conclusive()) {
            (false, _) => ("NO", judgement.stats.as_str()),
            (true, true) => ("yes", judgement.stats.as_str()),
            (true, false) => ("-", "nothing to check"),
        };
        lines.push(format!("{verdict:<4}{} ({details})", invariant.summary));
        lines.extend(judgement.violations.iter().map(|what| format!("      {what}")));
    }
    lines
}

fn describe(history: &History, phones: &PhoneGroup, call: &Call) -> String {
    let parties = format!("{} to {} ({})", call.from, call.to, phones.tenant);
    let nodes = nodes(history, phones, call);
    let gap = |caller: bool| {
        let silence = history.longest_silence(phones, call, caller);
        format!("nothing for {} ms", silence.as_ref().map_or(0, Silence::length_ms))
    };
    let end = match (&call.failure, call.ended_ms) {
        (Some(failure), _) => failure.clone(),
        (None, Some(at)) => format!("hung up at {}", history.format_time(call.hung_up_ms.unwrap_or(at))),
        (None, None) => "did not end".to_owned(),
    };
    format!(
        "{parties:<22} {nodes:<14} {:>17} {:>17}  {end:<22} {}",
        gap(true),
        gap(false),
        cdr(history, phones, call)
    )
}

/// The call's successive owners, derived from the media addresses in the SDP.
fn nodes(history: &History, phones: &PhoneGroup, call: &Call) -> String {
    let of_call = phones.observed.received.iter().filter(|heard| {
        heard.is_of(call) && (heard.kind == Kind::Request || heard.kind == Kind::Response(200))
    });
    let mut names: Vec<String> =
        of_call.filter_map(|heard| Some(format!("n{}", history.node_at(*heard.media?.ip())? + 1))).collect();
    names.dedup();
    names.join(" then ")
}

fn cdr(history: &History, phones: &PhoneGroup, call: &Call) -> String {
    let text = |cdr: &Value, key: &str| match cdr.get(key) {
        Some(Value::String(text)) => text.clone(),
        Some(other) => other.to_string(),
        None => String::new(),
    };
    let all = history.final_states.first().map(|node| node.cdrs.as_slice()).unwrap_or_default();
    let own: Vec<&Value> = all
        .iter()
        .filter(|cdr| {
            text(cdr, "tenant") == phones.tenant
                && text(cdr, "from") == call.from
                && text(cdr, "to") == call.to
        })
        .collect();
    match own.as_slice() {
        [] => "none".to_owned(),
        [cdr] => format!(
            "{}, {} s, {}, node {}, epoch {}",
            text(cdr, "status"),
            text(cdr, "billed_s"),
            text(cdr, "cause"),
            text(cdr, "node"),
            text(cdr, "epoch")
        ),
        more => format!("{} CDRs", more.len()),
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::invariants::fixture;

    #[test]
    fn the_demo_script_is_valid() {
        let script = Script::parse("demo-kill", SCRIPT, 1).unwrap();
        assert_eq!(script.long_call_count(), 10);
    }

    #[test]
    fn a_run_without_calls_reports_no_invariant_as_holding() {
        let script = Script::parse("demo-kill", SCRIPT, 1).unwrap();
        let describe = |history: History| {
            let results = script.invariants().into_iter().map(|one| (one, (one.check)(&history))).collect();
            let took = std::time::Duration::ZERO;
            summary(&RunResult { name: script.name.clone(), seed: 1, took, history, results })
        };
        let holding = |lines: Vec<String>| lines.iter().filter(|line| line.starts_with("yes")).count();
        assert_eq!(holding(describe(fixture::history())), 4);
        let without = describe(History::default());
        assert_eq!(
            without.iter().filter(|line| line.ends_with("(nothing to check)")).count(),
            4,
            "{without:?}"
        );
        assert_eq!(holding(without), 0);
    }

    #[test]
    fn the_row_of_a_moved_call_shows_both_nodes_and_the_audio_gap() {
        let history = fixture::history();
        let phones = &history.phones[0];
        let row = describe(&history, phones, &phones.observed.calls[0]);
        assert!(row.contains("n1 then n2") && row.contains("nothing for 700 ms"), "{row}");
        assert!(row.contains("hung up at 10.000 s") && row.contains("answered, 10 s"), "{row}");
    }
}
