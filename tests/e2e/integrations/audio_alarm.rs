//! The audio alarm of a node that is paused again and again during a call.

use crate::support::alerts::{await_cleared, await_raised};
use crate::support::demo::Demo;
use crate::support::talk::ConnectedCall;
use crate::support::{SOON, eventually};
use std::time::Duration;
use tandem_state::alerts::AlertKind;

const LATE_TIMERS: &str = "tandem_audio_alarm{cause=\"late_timers\"}";
/// Five media rounds, and far less than a lease.
const PAUSE: Duration = Duration::from_millis(100);

#[test]
fn late_timers_raise_an_alarm_that_every_node_shows_until_they_end() {
    let demo = Demo::start();
    let mut call = ConnectedCall::begin(&demo, (1, 1));
    eventually(SOON * 6, "the alarm", || {
        demo.signal(1, "-STOP");
        std::thread::sleep(PAUSE);
        demo.signal(1, "-CONT");
        std::thread::sleep(3 * PAUSE);
        demo.metric(1, LATE_TIMERS).filter(|raised| *raised == 1.0)
    });
    await_raised(&demo, 2, AlertKind::AudioAtRisk);
    let is_late = |text: &str| text.contains("% of the media timers were late");
    eventually(SOON, "the alert at another node", || {
        let alerts = demo.items(2, "/v1/alerts").into_iter();
        let mut of_audio =
            alerts.filter(|alert| alert["kind"] == "audio_at_risk" && alert["subject"] == "n1");
        of_audio.find(|alert| is_late(alert["message"].as_str().unwrap()))
    });
    eventually(SOON, "the alarm in the status", || {
        demo.member(3, 1)?["audio_alarm"].as_str().map(is_late)?.then_some(())
    });
    let (level, what) = eventually(SOON, "the finding", || demo.doctor_finding(2, 1, "audio"));
    assert!(level == "warning" && is_late(&what), "{level}: {what}");
    eventually(SOON, "the log line", || demo.logs().contains("audio is at risk").then_some(()));

    // A node without calls has no timers that could be late, however busy the machine is.
    call.hang_up();
    eventually(SOON * 6, "the end of the alarm", || {
        demo.metric(1, LATE_TIMERS).filter(|raised| *raised == 0.0)
    });
    assert!(!demo.member(1, 1).unwrap()["audio_alarm"].as_str().is_some_and(is_late));
    // A virtual machine's CPU steal is the alert's other cause, and the test cannot end that.
    let has_steal = eventually(SOON * 9, "no alert is about timers", || {
        let alerts = demo.items(2, "/v1/alerts");
        let of_audio = alerts.iter().filter(|alert| alert["kind"] == "audio_at_risk");
        let texts: Vec<&str> = of_audio.map(|alert| alert["message"].as_str().unwrap()).collect();
        texts.iter().all(|text| text.contains("(steal)") && !is_late(text)).then_some(!texts.is_empty())
    });
    if !has_steal {
        await_cleared(&demo, 2, AlertKind::AudioAtRisk);
    }
}
