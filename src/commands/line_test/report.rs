//! The progress and the result of `tandem line-test`, as text.

use std::io::IsTerminal;
use std::time::Duration;

use tandem_api::views::phones::line_test::{LineDirectionView, LineRunView, LineSampleView};

use crate::output::{progress, table};

/// Prints a line for the last sample, on a terminal. `left` is the remaining time of the long probe.
pub(super) fn show_progress(run: &LineRunView, left: Option<Duration>) {
    let (label, sample) = match left {
        Some(left) => (format!("{} left, so far", time(left.as_secs())), run.quality.as_ref()),
        None => ("ramp".to_owned(), run.steps.last()),
    };
    if let Some(LineSampleView { calls, upstream: up, downstream: down, .. }) = sample
        && std::io::stderr().is_terminal()
    {
        let (up_loss, down_loss, mos) = (up.loss_percent, down.loss_percent, up.mos.min(down.mos));
        progress(&format!(
            "{label}: {}, loss {up_loss} % up and {down_loss} % down, MOS {mos}",
            calls_of(*calls)
        ));
    }
}

pub(super) fn text(run: &LineRunView) -> String {
    let mut text = match run.calls_fit {
        None => "The ramp was not completed.\n".to_owned(),
        Some(0) => "No call has good quality on this line.\n".to_owned(),
        Some(calls) if calls == run.calls_max => format!("The line carries at least {}.\n", calls_of(calls)),
        Some(calls) => format!("The line carries {}.\n", calls_of(calls)),
    };
    if let Some(LineSampleView { calls, duration_s, rtt_ms, upstream, downstream, .. }) = &run.quality {
        text += &format!("\n{} for {}, round trip {rtt_ms} ms:\n", calls_of(*calls), time(*duration_s));
        let rows = [row("upstream", upstream), row("downstream", downstream)];
        text += &table(["DIRECTION", "LOSS", "JITTER", "MOS", "LOWEST MOS"], rows.into_iter());
    }
    if run.interruptions > 0 {
        text += &format!("\nInterruptions: {}, for {} in all.\n", run.interruptions, time(run.interrupted_s));
    }
    text
}

fn row(name: &str, direction: &LineDirectionView) -> [String; 5] {
    let LineDirectionView { loss_percent, jitter_ms, mos, mos_min, .. } = direction;
    let (loss, jitter) = (format!("{loss_percent:.2} %"), format!("{jitter_ms:.1} ms"));
    [name.to_owned(), loss, jitter, format!("{mos:.2}"), format!("{mos_min:.2}")]
}

fn calls_of(calls: u32) -> String {
    format!("{calls} call{}", if calls == 1 { "" } else { "s" })
}

fn time(seconds: u64) -> String {
    match seconds {
        0..120 => format!("{seconds} s"),
        120..7_200 => format!("{} min", seconds / 60),
        _ => format!("{} h {} min", seconds / 3_600, seconds % 3_600 / 60),
    }
}
