//! The features that have a code, what follows each code, and the codes of the presets.

use serde::{Deserialize, Serialize};
use tandem_encoding::Record;
use utoipa::ToSchema;

use crate::config::is_number;

/// The most digits of an account code.
pub(crate) const ACCOUNT_CODE_MAX: usize = 12;

/// A set of feature codes: `tandem` is the default, and `freepbx`, `fusionpbx` and `3cx` follow those products.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default, Record, Serialize, Deserialize, ToSchema)]
#[serde(rename_all = "lowercase")]
pub enum CodePreset {
    /// The default codes.
    #[default]
    #[n(1)]
    Tandem,
    /// The codes of FreePBX.
    #[n(2)]
    Freepbx,
    /// The codes of FusionPBX.
    #[n(3)]
    Fusionpbx,
    /// The codes of 3CX.
    #[n(4)]
    #[serde(rename = "3cx")]
    ThreeCx,
}

impl CodePreset {
    pub const ALL: [CodePreset; 4] = [Self::Tandem, Self::Freepbx, Self::Fusionpbx, Self::ThreeCx];
}

/// A feature that users reach by a code. `docs/reference/feature-codes.md` describes each.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Feature {
    Voicemail,
    MailboxLogin,
    LeaveVoicemail,
    GroupPickup,
    Pickup,
    Park,
    Unpark,
    CallPull,
    Intercom,
    Monitor,
    SpeedDial,
    Directory,
    Dnd,
    DndOn,
    DndOff,
    ForwardAlways,
    ForwardAlwaysOff,
    ForwardBusy,
    ForwardBusyOff,
    ForwardNoAnswer,
    ForwardNoAnswerOff,
    ForwardUnreachable,
    QueuePause,
    QueueToggle,
    QueueLogin,
    QueueLogout,
    RingGroup,
    Reject,
    CallWaiting,
    CallWaitingOn,
    CallWaitingOff,
    WakeUp,
    HotDesk,
    HotDeskLogout,
    Withhold,
    CallReturn,
    BlockLastCaller,
    CallerId,
    AccountCode,
    PhoneTest,
    AttendedTransfer,
}

impl Feature {
    /// The key in the apply file and the API.
    pub fn name(self) -> &'static str {
        self.row().map_or("", |row| row.name)
    }

    /// Whether the code acts on the caller's own extension, so that no other party may send a caller to it.
    pub(super) fn is_personal(self) -> bool {
        !matches!(
            self,
            Feature::Voicemail
                | Feature::MailboxLogin
                | Feature::LeaveVoicemail
                | Feature::GroupPickup
                | Feature::Pickup
                | Feature::Park
                | Feature::Unpark
                | Feature::CallPull
                | Feature::Intercom
                | Feature::Monitor
                | Feature::Directory
                | Feature::Withhold
                | Feature::CallReturn
                | Feature::CallerId
                | Feature::AccountCode
        )
    }

    pub(super) fn row(self) -> Option<&'static Row> {
        ROWS.iter().find(|row| row.feature == self)
    }
}

/// The argument that follows a code.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Takes {
    Nothing,
    Extension,
    OptionalExtension,
    /// One or two digits, but only one after a code without a star.
    Slot,
    /// A key, and then a star and a number if the key is to be set.
    SpeedDial,
    /// A number or nothing.
    Number,
    /// A number, the code of voicemail, or nothing.
    Target,
    /// A time such as `0730`, or nothing.
    Time,
    /// Whatever is to be called.
    Call,
    /// Up to this many digits, a star, and whatever is to be called.
    Keyed(usize),
}

/// Each code is followed by one of these in some use, which suffices to find the keys that two codes share.
pub(super) const SAMPLES: [&str; 8] = ["", "1", "11", "111", "1111", "0730", "1*111", "11*111"];

pub(super) fn is_digits(text: &str, max: usize) -> bool {
    (1..=max).contains(&text.len()) && text.bytes().all(|b| b.is_ascii_digit())
}

impl Takes {
    /// Whether `rest` can follow `code`.
    pub(super) fn fits(self, code: &str, rest: &str) -> bool {
        let is_dialable = |text: &str| text.bytes().all(|b| b.is_ascii_digit() || b == b'+' || b == b'*');
        let is_call = |text: &str| !text.is_empty() && is_dialable(text);
        match self {
            Takes::Nothing => rest.is_empty(),
            Takes::Extension => is_digits(rest, usize::MAX),
            Takes::OptionalExtension => rest.is_empty() || is_digits(rest, usize::MAX),
            Takes::Slot => is_digits(rest, if code.starts_with('*') { 2 } else { 1 }),
            Takes::SpeedDial => {
                let (key, to) = rest.split_once('*').unwrap_or((rest, ""));
                is_digits(key, 2) && Takes::Number.fits(code, to)
            }
            Takes::Number => rest.is_empty() || is_number(rest),
            Takes::Target => is_dialable(rest),
            Takes::Time => {
                let is_time =
                    |(hours, minutes): (&str, &str)| hours < "24" && minutes.len() == 2 && minutes < "60";
                rest.is_empty() || (is_digits(rest, 4) && rest.split_at_checked(2).is_some_and(is_time))
            }
            Takes::Call => is_call(rest),
            Takes::Keyed(max) => {
                rest.split_once('*').is_some_and(|(key, to)| is_digits(key, max) && is_call(to))
            }
        }
    }

    pub(super) fn is_extension(self) -> bool {
        matches!(self, Takes::Extension | Takes::OptionalExtension)
    }
}

#[derive(Debug)]
pub(super) struct Row {
    pub(super) feature: Feature,
    pub(super) name: &'static str,
    pub(super) takes: Takes,
    /// In the order of [`CodePreset::ALL`]. An empty code is switched off.
    codes: [&'static str; 4],
}

impl Row {
    pub(super) fn code_in(&self, preset: CodePreset) -> &'static str {
        let [tandem, freepbx, fusionpbx, three_cx] = self.codes;
        match preset {
            CodePreset::Tandem => tandem,
            CodePreset::Freepbx => freepbx,
            CodePreset::Fusionpbx => fusionpbx,
            CodePreset::ThreeCx => three_cx,
        }
    }
}

const fn row(feature: Feature, name: &'static str, takes: Takes, codes: [&'static str; 4]) -> Row {
    Row { feature, name, takes, codes }
}

/// `apply` reads these codes, so a released preset changes only with the state machine version.
pub(super) static ROWS: [Row; 41] = [
    row(Feature::Voicemail, "voicemail", Takes::Nothing, ["*97", "*97", "*97", "*97"]),
    row(Feature::MailboxLogin, "mailbox_login", Takes::OptionalExtension, ["*98", "*98", "*98", "*898"]),
    row(Feature::LeaveVoicemail, "leave_voicemail", Takes::Extension, ["*99", "*", "*99", "*4"]),
    row(Feature::GroupPickup, "group_pickup", Takes::Nothing, ["*8", "*8", "*8", "*20*"]),
    row(Feature::Pickup, "pickup", Takes::Extension, ["**", "**", "**", "*20*"]),
    row(Feature::Park, "park", Takes::Slot, ["*5", "7", "*59", "*0"]),
    row(Feature::Unpark, "unpark", Takes::Slot, ["", "", "", "*1"]),
    row(Feature::CallPull, "call_pull", Takes::Nothing, ["*40", "*40", "*40", "*40"]),
    row(Feature::Intercom, "intercom", Takes::Extension, ["*80", "*80", "*8", "*9"]),
    row(Feature::Monitor, "monitor", Takes::Extension, ["*3", "*3", "*33", "*83"]),
    row(Feature::SpeedDial, "speed_dial", Takes::SpeedDial, ["*7", "*0", "*0", "*87"]),
    row(Feature::Directory, "directory", Takes::Nothing, ["*411", "411", "*411", "*8411"]),
    row(Feature::Dnd, "dnd", Takes::Nothing, ["*41", "*76", "*77", "*41"]),
    row(Feature::DndOn, "dnd_on", Takes::Nothing, ["", "*78", "*78", "*32"]),
    row(Feature::DndOff, "dnd_off", Takes::Nothing, ["", "*79", "*79", "*30"]),
    row(Feature::ForwardAlways, "forward_always", Takes::Target, ["*42", "*72", "*72", "*842"]),
    row(Feature::ForwardAlwaysOff, "forward_always_off", Takes::Nothing, ["", "*73", "*73", ""]),
    row(Feature::ForwardBusy, "forward_busy", Takes::Target, ["*43", "*90", "*43", "*843"]),
    row(Feature::ForwardBusyOff, "forward_busy_off", Takes::Nothing, ["", "*91", "", ""]),
    row(Feature::ForwardNoAnswer, "forward_no_answer", Takes::Target, ["*44", "*52", "*44", "*844"]),
    row(Feature::ForwardNoAnswerOff, "forward_no_answer_off", Takes::Nothing, ["", "*53", "", ""]),
    row(Feature::ForwardUnreachable, "forward_unreachable", Takes::Target, ["*47", "*57", "*47", "*847"]),
    row(Feature::QueuePause, "queue_pause", Takes::Nothing, ["*45", "*46", "*24", "*45"]),
    row(Feature::QueueToggle, "queue_toggle", Takes::Nothing, ["*46", "*45", "*22", "*46"]),
    row(Feature::QueueLogin, "queue_login", Takes::Nothing, ["", "", "", "*62"]),
    row(Feature::QueueLogout, "queue_logout", Takes::Nothing, ["", "", "", "*63"]),
    row(Feature::RingGroup, "ring_group", Takes::OptionalExtension, ["*64", "*64", "*64", "*864"]),
    row(Feature::Reject, "reject", Takes::Number, ["*48", "*48", "*48", "*848"]),
    row(Feature::CallWaiting, "call_waiting", Takes::Nothing, ["*49", "*49", "*49", "*49"]),
    row(Feature::CallWaitingOn, "call_waiting_on", Takes::Nothing, ["", "*70", "", ""]),
    row(Feature::CallWaitingOff, "call_waiting_off", Takes::Nothing, ["", "*71", "", ""]),
    row(Feature::WakeUp, "wake_up", Takes::Time, ["*6", "*6", "*925", "*6"]),
    row(Feature::HotDesk, "hot_desk", Takes::OptionalExtension, ["*0", "*11", "*11", "*77*"]),
    row(Feature::HotDeskLogout, "hot_desk_logout", Takes::Nothing, ["", "*12", "*12", "*77*5"]),
    row(Feature::Withhold, "withhold", Takes::Call, ["*67", "*67", "*67", "*5"]),
    row(Feature::CallReturn, "call_return", Takes::Nothing, ["*69", "*69", "*69", "*69"]),
    row(Feature::BlockLastCaller, "block_last_caller", Takes::Nothing, ["*60", "*32", "*60", "*860"]),
    row(Feature::CallerId, "caller_id", Takes::Keyed(2), ["*65", "*65", "*65", "*65"]),
    row(Feature::AccountCode, "account_code", Takes::Keyed(ACCOUNT_CODE_MAX), ["*63", "*63", "*63", "**"]),
    row(Feature::PhoneTest, "phone_test", Takes::Nothing, ["*8378"; 4]),
    row(Feature::AttendedTransfer, "attended_transfer", Takes::Number, [""; 4]),
];
