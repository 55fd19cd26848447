//! The feature codes that a user dials (`docs/reference/feature-codes.md`), and the DTMF that follows some of them.

use std::collections::VecDeque;

use super::Digits;
use super::device::{Device, Dtmf};
use crate::calls::scenario::{Action, Condition, Preset, Target, mailbox_of, name_of, tenant_of};
use crate::calls::system::LineState;

/// The first entry follows the answer after this time, while the first prompt plays.
const FIRST_ENTRY_MS: u64 = 60;
const NEXT_ENTRY_MS: u64 = 300;

/// The codes that differ between the presets. Those for parking include the slot 1.
#[derive(Debug, Clone, Copy)]
pub(super) struct Codes {
    leave_voicemail: &'static str,
    mailbox_login: &'static str,
    pub(super) group_pickup: &'static str,
    pub(super) pickup: &'static str,
    pub(super) park: &'static str,
    pub(super) unpark: &'static str,
    pub(super) monitor: &'static str,
    directory: &'static str,
    ring_group: &'static str,
    withhold: &'static str,
    pub(super) account_code: &'static str,
}

const DEFAULT: Codes = Codes {
    leave_voicemail: "*99",
    mailbox_login: "*98",
    group_pickup: "*8",
    pickup: "**",
    park: "*51",
    unpark: "*51",
    monitor: "*3",
    directory: "*411",
    ring_group: "*64",
    withhold: "*67",
    account_code: "*63",
};

impl Codes {
    pub(super) fn of(preset: Option<Preset>) -> Codes {
        match preset {
            None => DEFAULT,
            Some(Preset::FreePbx) => {
                Codes { leave_voicemail: "*", park: "71", unpark: "71", directory: "411", ..DEFAULT }
            }
            Some(Preset::FusionPbx) => Codes { park: "*5901", unpark: "*5901", monitor: "*33", ..DEFAULT },
            Some(Preset::ThreeCx) => Codes {
                leave_voicemail: "*4",
                mailbox_login: "*898",
                group_pickup: "*20*",
                pickup: "*20*",
                park: "*01",
                unpark: "*11",
                monitor: "*83",
                directory: "*8411",
                ring_group: "*864",
                withhold: "*5",
                account_code: "**",
            },
        }
    }

    pub(super) fn dialled(&self, to: Target) -> String {
        match to {
            Target::Voicemail(of) => format!("{}{of}", self.leave_voicemail),
            Target::Slot => self.park.to_owned(),
            to => to.dialled(),
        }
    }
}

fn forward_code(when: &Condition) -> &'static str {
    match when {
        Condition::Always => "*42",
        Condition::Busy => "*43",
        Condition::NoAnswer => "*44",
        Condition::Unreachable => "*47",
    }
}

/// The DTMF that a user sends once a call is answered.
#[derive(Debug, Default)]
pub(super) struct Entries {
    call_id: String,
    left: VecDeque<String>,
    pub(super) due_ms: Option<u64>,
}

impl Device {
    pub(super) fn dial_office_feature(&mut self, action: &Action) {
        let (codes, tenant) = (self.codes, self.party.extension().map(tenant_of).unwrap_or_default());
        let (number, entries) = match *action {
            Action::ToggleGroups { .. } => (codes.ring_group.to_owned(), Vec::new()),
            Action::DialReception { of, .. } => (codes.dialled(Target::Voicemail(of)), vec!["0".to_owned()]),
            Action::DialByName { of, .. } => {
                (codes.directory.to_owned(), vec![format!("{}#", name_of(of).1), "1".to_owned()])
            }
            Action::MailboxLogin { pin, .. } => {
                (format!("{}{}", codes.mailbox_login, mailbox_of(tenant)), vec![format!("{pin}#")])
            }
            Action::Toggle { code, .. } => (format!("*{code}"), Vec::new()),
            Action::SetForward { ref when, to, .. } => {
                (forward_code(when).to_owned() + &to.national(), Vec::new())
            }
            Action::ClearForward { ref when, .. } => (forward_code(when).to_owned(), Vec::new()),
            Action::DialWithheld { to, .. } => return self.dial_target(codes.withhold, to),
            Action::ReturnCall { .. } => ("*69".to_owned(), Vec::new()),
            _ => return,
        };
        self.dial(&number);
        let Some(line) = self.lines.last_mut() else { return };
        if let Action::ReturnCall { to, .. } = action {
            line.shows = to.dialled();
        }
        self.entries = Entries { call_id: line.dialog.call_id.clone(), left: entries.into(), due_ms: None };
    }

    /// Sends the entry that is due, and sets the time of the next one. Returns the DTMF that goes into RTP.
    pub(super) fn send_entry(&mut self) -> Option<Digits> {
        let Device { entries, lines, wire, dtmf, .. } = self;
        let line = lines.iter_mut().find(|line| line.dialog.call_id == entries.call_id);
        let Some(line) =
            line.filter(|line| line.state() == Some(LineState::Connected) && !entries.left.is_empty())
        else {
            entries.due_ms = None;
            return None;
        };
        if *entries.due_ms.get_or_insert(wire.now_ms + FIRST_ENTRY_MS) > wire.now_ms {
            return None;
        }
        entries.due_ms = Some(wire.now_ms + NEXT_ENTRY_MS);
        let digits = entries.left.pop_front()?;
        if *dtmf == Dtmf::Info {
            line.digits = digits;
            line.send_next_digit(wire);
            return None;
        }
        Some(Digits { stream: line.session.stream.clone()?, method: *dtmf, digits })
    }
}
