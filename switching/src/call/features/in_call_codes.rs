//! Recognises the in-call DTMF codes `*1`, `*2` and `*40`. The digits also reach the other party, which may be an IVR,
//! so a code counts only as a whole sequence: it follows a pause, and towards an outside party a pause follows it.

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
/// The most digits that are kept. A longer sequence is no code.
const SEQUENCE_MAX: usize = 36;

#[derive(Debug, Clone, PartialEq, Eq)]
pub(super) enum InCallCode {
    /// Transfers the other party to this number.
    Transfer(String),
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
}

impl DtmfCollector {
    pub(super) fn push_digit(&mut self, now_ms: u64, key: char, is_peer_outside: bool) {
        let pause_ms = now_ms.saturating_sub(std::mem::replace(&mut self.last_ms, now_ms));
        if pause_ms > INTER_DIGIT_TIMEOUT_MS || (key == '*' && pause_ms > PAUSE_BEFORE_MS) {
            self.sequence.clear();
        }
        if self.sequence.len() < SEQUENCE_MAX {
            self.sequence.push(key);
        }
        let wait_ms = if is_peer_outside { PAUSE_AFTER_MS } else { 0 };
        self.due_ms = self.code().map(|_| now_ms.saturating_add(wait_ms));
    }

    /// Takes the code once it is due.
    pub(super) fn take_code(&mut self, now_ms: u64) -> Option<InCallCode> {
        self.due_ms.take_if(|due_ms| *due_ms <= now_ms)?;
        let code = self.code();
        self.sequence.clear();
        code
    }

    pub(in crate::call) fn poll_timeout(&self) -> Option<u64> {
        self.due_ms
    }

    fn code(&self) -> Option<InCallCode> {
        match self.sequence.as_str() {
            RECORDING_CODE => Some(InCallCode::ToggleRecording),
            HANDOVER_CODE => Some(InCallCode::Handover),
            sequence if sequence.len() < SEQUENCE_MAX => {
                let number = sequence.strip_prefix(TRANSFER_CODE)?.strip_suffix('#')?;
                let is_number = !number.is_empty() && number.bytes().all(|b| b.is_ascii_digit());
                is_number.then(|| InCallCode::Transfer(number.to_owned()))
            }
            _ => None,
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// The codes in keys that are pressed 300 ms apart. A space is a pause of 3 s.
    fn codes(keys: &str, is_peer_outside: bool) -> Vec<InCallCode> {
        let (mut collector, mut now_ms, mut codes) = (DtmfCollector::default(), 0, Vec::new());
        for key in keys.chars().chain([' ']) {
            now_ms += if key == ' ' { 3_000 } else { 300 };
            codes.extend(collector.take_code(now_ms));
            if key != ' ' {
                collector.push_digit(now_ms, key, is_peer_outside);
            }
        }
        codes
    }

    #[test]
    fn a_code_on_its_own_counts_with_any_peer() {
        for is_peer_outside in [false, true] {
            let expected =
                [InCallCode::ToggleRecording, InCallCode::Transfer("103".into()), InCallCode::Handover];
            assert_eq!(codes("4711# *1 *2 103# *40", is_peer_outside), expected);
        }
    }

    #[test]
    fn a_code_within_a_longer_sequence_is_left_to_the_outside_ivr() {
        for keys in ["1234*1", "12*2103#", "12#*1", "*123#", "*21*0123#", "*2103#45", "**1", "25*40#"] {
            assert!(codes(keys, true).is_empty(), "{keys}");
        }
    }
}
