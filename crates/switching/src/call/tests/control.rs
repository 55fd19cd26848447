//! The transcript lines of call control, and the rendering of a leg's control.

use tandem_state::calls::{ControlAction, ControlOrder, LegControl, Playback};

use super::harness::Harness;
use crate::call::Input;

impl Harness {
    /// `api 101 hold`: an order for one phone's leg. With `refused WHY` at the end, the call must refuse it.
    pub(super) fn control(&mut self, name: &str, words: &[&str]) {
        let (words, expected) = match words {
            [action @ .., "refused", why] => (action, Some((*why).to_owned())),
            action => (action, None),
        };
        let order = ControlOrder { legs: vec![self.phones[self.phone_at(name)].leg], action: action(words) };
        let refusal = self.call.as_ref().unwrap().check_control(&order).err();
        assert_eq!(refusal.map(|refusal| format!("{refusal:?}")), expected, "{name} {words:?}");
        self.input(Input::Control(Box::new(order)));
    }
}

fn action(words: &[&str]) -> ControlAction {
    match *words {
        ["hold"] => ControlAction::Hold(true),
        ["resume"] => ControlAction::Hold(false),
        ["mute"] => ControlAction::Mute(true),
        ["unmute"] => ControlAction::Mute(false),
        ["play", prompt] => ControlAction::Play(Some(Playback { prompt: prompt.into(), repeats: false })),
        ["stop"] => ControlAction::Play(None),
        ["dtmf", digits] => ControlAction::Dtmf(digits.into()),
        ["transfer", to] => ControlAction::Transfer { to: to.into(), domain: "acme.example".into() },
        ["join", to] => ControlAction::AttendedTransfer {
            consultation: tandem_state::LegId(77),
            to: to.into(),
            domain: "acme.example".into(),
        },
        ["mobile", number] => ControlAction::ToMobile(number.into()),
        ["phones"] => ControlAction::ToPhones,
        _ => panic!("no such order: {words:?}"),
    }
}

/// Renders the parts of a control that differ from the default, each after a space.
pub(super) fn show(control: &LegControl) -> String {
    let moved = control.last_move.as_ref();
    let parts = [
        control.is_on_hold.then(|| "on hold".to_owned()),
        control.is_muted.then(|| "muted".to_owned()),
        control.playback.as_ref().map(|playback| format!("hears {}", playback.prompt)),
        control.is_mobile().then(|| format!("at {}", control.mobile)),
        moved.map(|moved| format!("{:?} {} to {} {:?}", moved.kind, moved.count, moved.to, moved.outcome)),
    ];
    parts.into_iter().flatten().map(|part| format!(" [{part}]")).collect()
}
