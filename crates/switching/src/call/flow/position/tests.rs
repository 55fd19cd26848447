use tandem_callflow::{Event, StepState};
use tandem_state::ClusterTime;

use super::*;

#[test]
fn local_time_is_correct_on_dst_transition_days() {
    let dial = Step::from(Dial { to: vec!["101".to_owned()], ..Dial::default() });
    let flow = Callflow {
        name: "x".to_owned(),
        display_name: None,
        start: "x".to_owned(),
        steps: [("x".to_owned(), dial)].into(),
    };
    let position = FlowPosition::first(Arc::new(flow), "Europe/London").unwrap();
    for (at, shown) in [
        ("2026-03-29T00:59:00Z", "2026-03-29T00:59:00"),
        ("2026-03-29T01:00:00Z", "2026-03-29T02:00:00"),
        ("2026-10-25T00:59:00Z", "2026-10-25T01:59:00"),
        ("2026-10-25T01:00:00Z", "2026-10-25T01:00:00"),
        ("2026-10-25T09:00:00Z", "2026-10-25T09:00:00"),
    ] {
        let ms = at.parse::<Timestamp>().unwrap().as_millisecond();
        let now = Now { steady_ms: 0, cluster: ClusterTime(ms.try_into().unwrap()), ..Now::default() };
        assert_eq!(position.local_time(now), shown.parse().unwrap(), "{at}");
    }
}

/// Every release replicates the PIN step as a menu with this ID, so that any node can take the call over.
#[test]
fn a_call_that_is_taken_over_at_the_pin_prompt_goes_on_only_after_the_whole_pin() {
    let kind = StepKind::Named(StepState::Menu(Default::default()));
    let path = vec![state::ProgramStep { id: "pin/101/+4930123".to_owned(), kind }];
    let program = state::Program { flow: PIN_PROTECTED.to_owned(), path, recordings_done: 0, payer: None };
    let passes = |keys: &str| {
        let position = FlowPosition::pin_protected("101", "2580", "+4930123").unwrap();
        let FlowPosition { flow, mut progress, .. } = position.at_step_of(&program);
        assert!(matches!(progress.step_state(), StepState::Menu(_)));
        for key in keys.chars() {
            progress.handle_event(&flow.steps, Event::Digit(key));
        }
        progress.step() == "+4930123"
    };
    assert_eq!(["2580", "25801#", "2580#", "2111#2511#2580#"].map(passes), [false, false, true, true]);
}
