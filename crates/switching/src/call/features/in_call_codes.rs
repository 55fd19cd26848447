//! Recognises the in-call DTMF codes: `*1`, `*2`, `*40` and the tenant's code for an attended transfer. The other
//! party may be an IVR, so a code counts only as a whole sequence: it follows a pause, and towards an outside party a
//! pause follows it.
//!
//! Digits are withheld from the other party while they may become a code. Once they cannot, it gets them in order.

/// The code that transfers the call. The number and `#` follow it.
const TRANSFER_CODE: &str = "*2";
/// The code that starts or pauses call recording.
const RECORDING_CODE: &str = "*1";
/// The code that moves the call between an extension's phones and its mobile.
const HANDOVER_CODE: &str = "*40";
/// A `*` begins a new sequence after a longer pause than this.
const PAUSE_BEFORE_MS: u64 = 2_000;
/// How long a code waits for further digits that would show it to be meant for an outside party.
const PAUSE_AFTER_MS: u64 = 1_000;
/// The inter-digit timeout of a sequence.
const INTER_DIGIT_TIMEOUT_MS: u64 = 5_000;
/// How long the beginning of a code is withheld. An IVR may be waiting for a single `*`.
const WITHHOLD_MS: u64 = 1_500;
/// The most digits that are withheld. They must fit into the relay's queue.
const WITHHELD_MAX: usize = 24;
/// The most digits that are kept. A longer sequence is no code.
const SEQUENCE_MAX: usize = 36;
/// The fewest digits of an external number.
const EXTERNAL_DIGITS_MIN: usize = 6;

#[derive(Debug, Clone, PartialEq, Eq)]
pub(super) enum InCallCode {
    /// Transfers the other party to this number.
    Transfer {
        number: String,
        is_attended: bool,
    },
    ToggleRecording,
    Handover,
}

/// Collects a connected party's DTMF digits until they form a feature code.
#[derive(Debug, Clone, Default)]
pub(in crate::call) struct DtmfCollector {
    sequence: String,
    last_ms: u64,
    /// When the sequence counts as a code.
    due_ms: Option<u64>,
    /// The whole sequence while the other party has none of it, and otherwise empty.
    withheld: String,
    /// Empty if the tenant has none.
    attended_code: String,
}

impl DtmfCollector {
    pub(super) fn set_attended_code(&mut self, code: &str) {
        code.clone_into(&mut self.attended_code);
    }

    /// The keys that follow a code of a transfer, and whether that is an attended one.
    fn after_transfer_code<'k>(&self, keys: &'k str) -> Option<(&'k str, bool)> {
        let attended = keys.strip_prefix(&self.attended_code).filter(|_| !self.attended_code.is_empty());
        attended.map(|rest| (rest, true)).or_else(|| Some((keys.strip_prefix(TRANSFER_CODE)?, false)))
    }

    /// Returns the digits to send to the other party. It has `key` already if that `is_relayed`.
    pub(super) fn push_digit(
        &mut self,
        now_ms: u64,
        key: char,
        is_peer_outside: bool,
        is_relayed: bool,
    ) -> String {
        let mut released = String::new();
        let pause_ms = now_ms.saturating_sub(std::mem::replace(&mut self.last_ms, now_ms));
        if pause_ms > INTER_DIGIT_TIMEOUT_MS || (key == '*' && pause_ms > PAUSE_BEFORE_MS) {
            self.sequence.clear();
            released = std::mem::take(&mut self.withheld);
        }
        if self.sequence.len() < SEQUENCE_MAX {
            self.sequence.push(key);
        }
        let wait_ms = if is_peer_outside { PAUSE_AFTER_MS } else { 0 };
        self.due_ms = self.code().map(|_| now_ms.saturating_add(wait_ms));
        self.withheld.extend((!is_relayed).then_some(key));
        if self.withheld != self.sequence || self.withheld.len() > WITHHELD_MAX || !self.may_become_code() {
            released.push_str(&std::mem::take(&mut self.withheld));
        }
        released
    }

    /// Whether this digit must not be relayed before [`Self::push_digit`] has seen it.
    pub(in crate::call) fn may_withhold(&self, key: char) -> bool {
        key == '*' || !self.withheld.is_empty()
    }

    /// Takes the withheld digits once the rest of their code is overdue.
    pub(super) fn take_expired(&mut self, now_ms: u64) -> Option<String> {
        self.release_ms().filter(|at_ms| *at_ms <= now_ms).map(|_| std::mem::take(&mut self.withheld))
    }

    fn release_ms(&self) -> Option<u64> {
        if self.withheld.is_empty() || self.due_ms.is_some() {
            return None;
        }
        // A user may have to look up the number for a transfer.
        let wait_ms = if self.after_transfer_code(&self.withheld).is_some() {
            INTER_DIGIT_TIMEOUT_MS
        } else {
            WITHHOLD_MS
        };
        Some(self.last_ms.saturating_add(wait_ms))
    }

    fn may_become_code(&self) -> bool {
        let number = self.after_transfer_code(&self.sequence).map(|(number, _)| number);
        self.due_ms.is_some()
            || HANDOVER_CODE.starts_with(self.sequence.as_str())
            || self.attended_code.starts_with(self.sequence.as_str())
            || number.is_some_and(is_transfer_number)
    }

    /// Takes the code once it is due.
    pub(super) fn take_code(&mut self, now_ms: u64) -> Option<InCallCode> {
        self.due_ms.take_if(|due_ms| *due_ms <= now_ms)?;
        let code = self.code();
        self.sequence.clear();
        self.withheld.clear();
        code
    }

    pub(in crate::call) fn poll_timeout(&self) -> Option<u64> {
        self.due_ms.or_else(|| self.release_ms())
    }

    fn code(&self) -> Option<InCallCode> {
        match self.sequence.as_str() {
            RECORDING_CODE => Some(InCallCode::ToggleRecording),
            HANDOVER_CODE => Some(InCallCode::Handover),
            sequence if sequence.len() < SEQUENCE_MAX => {
                let (number, is_attended) = self.after_transfer_code(sequence)?;
                let number = number.strip_suffix('#')?;
                let is_number = !number.is_empty() && is_transfer_number(number);
                is_number.then(|| InCallCode::Transfer { number: number.to_owned(), is_attended })
            }
            _ => None,
        }
    }
}

/// Whether these keys can begin the number of a transfer. An account code may follow an external number, after a `*`.
/// After fewer digits, the keys are a carrier's code such as `*21*…#`.
fn is_transfer_number(keys: &str) -> bool {
    keys.find('*').is_none_or(|at| at >= EXTERNAL_DIGITS_MIN)
        && keys.bytes().all(|key| key.is_ascii_digit() || key == b'*')
}

#[cfg(test)]
mod tests {
    use super::*;

    fn transfer(number: &str, is_attended: bool) -> InCallCode {
        InCallCode::Transfer { number: number.into(), is_attended }
    }

    /// The codes in keys that are pressed 300 ms apart, and the digits that the other party gets. A space is a pause of
    /// 3 s.
    fn press(keys: &str, is_peer_outside: bool) -> (Vec<InCallCode>, String) {
        let (mut collector, mut now_ms) = (DtmfCollector::default(), 0);
        let (mut codes, mut passed) = (Vec::new(), String::new());
        collector.set_attended_code("*77");
        for key in keys.chars().chain([' ', ' ']) {
            now_ms += if key == ' ' { 3_000 } else { 300 };
            passed.extend(collector.take_expired(now_ms));
            codes.extend(collector.take_code(now_ms));
            if key != ' ' {
                passed.push_str(&collector.push_digit(now_ms, key, is_peer_outside, false));
            }
        }
        assert_eq!(collector.poll_timeout(), None);
        (codes, passed)
    }

    #[test]
    fn an_account_code_can_follow_the_number_of_a_transfer() {
        assert_eq!(press("*2960000*6347#", true), (vec![transfer("960000*6347", false)], String::new()));
    }

    #[test]
    fn the_code_of_an_attended_transfer_takes_a_number_too() {
        assert_eq!(press("*77103# *7 *78#", true), (vec![transfer("103", true)], "*7*78#".to_owned()));
    }

    #[test]
    fn a_code_on_its_own_counts_with_any_peer_and_does_not_reach_it() {
        for is_peer_outside in [false, true] {
            let codes = vec![InCallCode::ToggleRecording, transfer("103", false), InCallCode::Handover];
            assert_eq!(press("4711# *1 *2 103# *40", is_peer_outside), (codes, "4711#".to_owned()));
        }
    }

    #[test]
    fn any_other_sequence_reaches_the_outside_ivr_whole_and_in_order() {
        let with_code = ["1234*1", "12*2103#", "12#*1", "*123#", "*21*0123#", "*2103#45", "**1", "25*40#"];
        let unfinished = ["*", "*4", "*2", "*21 *4 5", "*2#", "*2123456789012345678901234567890"];
        for keys in with_code.into_iter().chain(unfinished) {
            assert_eq!(press(keys, true), (Vec::new(), keys.replace(' ', "")), "{keys}");
        }
    }

    #[test]
    fn a_code_with_a_pause_after_its_star_counts_and_reaches_the_peer_whole() {
        assert_eq!(press("* 1", true), (vec![InCallCode::ToggleRecording], "*1".to_owned()));
    }
}
