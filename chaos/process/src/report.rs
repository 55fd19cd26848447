//! Reports results: a summary line and the violations on the terminal, and a self-contained HTML page with a timeline
//! for each script.

mod timeline;

use crate::run::RunResult;
use std::fmt::Write as _;

/// The most violations shown per invariant.
const SHOWN_MAX: usize = 12;

const STYLE: &str = "body{font:15px/1.45 system-ui,sans-serif;max-width:1080px;margin:2em auto;padding:0 1em;color:#1b1f24}\
h2{margin:2.2em 0 .3em}table{border-collapse:collapse;width:100%}td,\
th{text-align:left;padding:.25em .6em;border-bottom:1px \
solid #e3e6ea;vertical-align:top}.good{color:#1a7f37}.bad{color:#c62828;font-weight:600}.none{color:#8a6d00}\
.note{color:#57606a}\
svg{width:100%;height:auto;background:#fbfcfd;border:1px solid #e3e6ea;margin:.6em 0}svg \
text{font:11px system-ui,sans-serif;\
fill:#57606a}pre{white-space:pre-wrap;margin:.2em 0;font-size:13px}";

/// The summary line of one script.
pub(crate) fn line(ran: &RunResult) -> String {
    let conclusive: Vec<_> = ran.results.iter().filter(|(_, result)| result.is_conclusive()).collect();
    let held = conclusive.iter().filter(|(_, result)| result.holds()).count();
    let nothing = match ran.results.len() - conclusive.len() {
        0 => String::new(),
        count => format!(", {count} had nothing to check"),
    };
    let verdict = if ran.passed() { "passed" } else { "FAILED" };
    format!(
        "{verdict} {:<20} {held} of {} invariants hold{nothing}, {:.0} s",
        ran.name,
        conclusive.len(),
        ran.took.as_secs_f64()
    )
}

/// The run errors and violations of one script.
pub(crate) fn failures(ran: &RunResult) -> Vec<String> {
    let mut lines: Vec<String> =
        ran.history.run_errors.iter().map(|trouble| format!("  run error: {trouble}")).collect();
    for (invariant, result) in &ran.results {
        lines.extend(
            result.violations.iter().take(SHOWN_MAX).map(|what| format!("  {}: {what}", invariant.name)),
        );
        if result.violations.len() > SHOWN_MAX {
            lines.push(format!("  {}: and {} more", invariant.name, result.violations.len() - SHOWN_MAX));
        }
    }
    lines
}

/// The HTML report.
pub(crate) fn page(ran: &[RunResult]) -> String {
    let good = ran.iter().filter(|one| one.passed()).count();
    let mut page = format!(
        "<!doctype html><html lang=\"en\"><meta charset=\"utf-8\"><title>Tandem: chaos</title><style>{STYLE}</style>\
         <h1>Chaos</h1><p>{good} of {} scripts passed. Each ran against three node processes; time 0 is when all \
         standing \
         calls were up.</p><table><tr><th>Script<th>Verdict<th>Took<th>Longest silence, calls, times back</tr>",
        ran.len()
    );
    for one in ran {
        let stats: Vec<&str> = one
            .results
            .iter()
            .filter(|(invariant, _)| ["audio-gap", "calls-go-on", "comes-back"].contains(&invariant.name))
            .map(|(_, result)| result.stats.as_str())
            .collect();
        let _ = write!(
            page,
            "<tr><td><a href=\"#{0}\">{0}</a><td>{1}<td>{2:.0} s<td class=\"note\">{3}</tr>",
            escaped(&one.name),
            verdict(one.passed(), true),
            one.took.as_secs_f64(),
            escaped(&stats.join("; "))
        );
    }
    page += "</table>";
    ran.iter().for_each(|one| page += &section(one));
    page + "</html>\n"
}

fn verdict(is_good: bool, is_seen: bool) -> &'static str {
    match (is_good, is_seen) {
        (false, _) => "<span class=\"bad\">broken</span>",
        (true, true) => "<span class=\"good\">holds</span>",
        (true, false) => "<span class=\"none\">nothing to check</span>",
    }
}

fn section(ran: &RunResult) -> String {
    let mut text = format!(
        "<h2 id=\"{0}\">{0} {1}</h2><p class=\"note\">seed {2}, {3:.0} s</p>",
        escaped(&ran.name),
        verdict(ran.passed(), true),
        ran.seed,
        ran.took.as_secs_f64()
    );
    for trouble in &ran.history.run_errors {
        let _ = write!(text, "<p class=\"bad\">Run error: {}</p>", escaped(trouble));
    }
    text += &timeline::render(&ran.history);
    text += "<table>";
    for (invariant, result) in &ran.results {
        let _ = write!(
            text,
            "<tr><td>{}<td>{}<br><span class=\"note\">{}</span><td>{}",
            verdict(result.holds(), result.is_conclusive()),
            escaped(invariant.name),
            escaped(invariant.summary),
            escaped(&result.stats)
        );
        if !result.holds() {
            let shown: Vec<&str> = result.violations.iter().take(SHOWN_MAX).map(String::as_str).collect();
            let _ = write!(text, "<pre>{}</pre>", escaped(&shown.join("\n")));
        }
        text += "</tr>";
    }
    text + "</table>"
}

fn escaped(text: &str) -> String {
    text.replace('&', "&amp;").replace('<', "&lt;").replace('>', "&gt;").replace('"', "&quot;")
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::history::History;
    use crate::invariants;
    use std::time::Duration;

    fn ran(history: History) -> RunResult {
        let results = invariants::ALL.iter().map(|one| (one, (one.check)(&history))).collect();
        RunResult { name: "a<b".into(), seed: 7, took: Duration::from_secs(3), history, results }
    }

    #[test]
    fn a_run_with_errors_is_never_reported_as_passed() {
        let nothing = ran(History { run_errors: vec!["no node".into()], ..History::default() });
        assert!(!nothing.passed());
        assert!(line(&nothing).starts_with("FAILED"), "{}", line(&nothing));
        assert!(failures(&nothing)[0].contains("no node"));
        assert!(page(&[nothing]).contains("0 of 1 scripts passed"));
    }

    #[test]
    fn an_inconclusive_invariant_is_not_counted_as_holding() {
        let whole = ran(invariants::fixture::history());
        assert!(line(&whole).contains("18 of 18 invariants hold, 3 s"), "{}", line(&whole));
        let mut history = invariants::fixture::history();
        (history.registrations, history.writes) = (Vec::new(), Vec::new());
        let poor = ran(history);
        assert!(line(&poor).contains("14 of 14 invariants hold, 4 had nothing to check"), "{}", line(&poor));
        let page = page(&[poor]);
        assert_eq!(page.matches("nothing to check").count(), 4);
    }

    #[test]
    fn the_page_lists_every_invariant_and_escapes_names() {
        let page = page(&[ran(invariants::fixture::history())]);
        assert!(page.contains("1 of 1 scripts passed") && page.contains("a&lt;b") && !page.contains("a<b"));
        assert!(page.contains("<svg") && page.contains("kill-worker n1"));
        assert!(invariants::ALL.iter().all(|one| page.contains(one.name)));
        assert!(!page.contains("http"), "the page must not load external files");
    }
}
