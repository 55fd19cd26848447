//! The opt-out list: the numbers that want no SMS from a tenant. It follows the keywords STOP and START.

use serde::{Deserialize, Serialize};
use tandem_callflow::reason;
use tandem_encoding::Record;
use utoipa::ToSchema;

use crate::apply::ApplyStep;
use crate::bounds::invalid;
use crate::commerce::Commerce;
use crate::config::{Common, Resource, ValidationError, check_e164};
use crate::ids::{ClusterTime, TenantId};
use crate::outcome::Refusal;
use crate::shares::{Share, TenantShares, note_hit};
use crate::sms::legacy;

/// The usual English keywords, and those of German, French and Spanish.
const STOP_WORDS: [&str; 13] = [
    "stop",
    "stopall",
    "unsubscribe",
    "cancel",
    "end",
    "quit",
    "revoke",
    "optout",
    "stopp",
    "abmelden",
    "arret",
    "baja",
    "alto",
];
/// `YES` is not among them: it can answer an earlier message, and must not pass for consent.
const START_WORDS: [&str; 4] = ["start", "unstop", "subscribe", "optin"];
/// A longer text is no keyword, whatever its spaces and punctuation.
const KEYWORD_BYTES_MAX: usize = 64;

/// The error of a message whose recipient has opted out, here or at the gateway.
pub const OPTED_OUT: &str = "the recipient has opted out";

/// A number that gets no SMS from any of the tenant's DIDs.
#[derive(Debug, Clone, Default, PartialEq, Eq, Record, Serialize, Deserialize, ToSchema)]
#[serde(default, deny_unknown_fields)]
pub struct SmsOptOut {
    /// Number. The recipient, in E.164 form. Example: `"+447700900123"`.
    #[n(1)]
    pub number: String,
    /// Time. When the number opted out, in milliseconds since the Unix epoch. Example: `1798106400000`.
    #[n(2)]
    #[schema(value_type = u64)]
    pub time: ClusterTime,
    /// DID. The tenant's DID that received the keyword. Empty if an administrator added the number.
    /// Example: `"+442079460100"`.
    #[n(3)]
    pub did: String,
}

impl Resource for SmsOptOut {
    const NOUN: &'static str = "SMS opt-out";
    const KEY: &'static str = "number";

    fn key(&self) -> &str {
        &self.number
    }

    fn check(&self) -> Result<(), ValidationError> {
        check_e164("number", &self.number)
    }

    /// The first opt-out stays on record.
    fn keep_runtime_fields(&mut self, former: &SmsOptOut) {
        self.clone_from(former);
    }
}

/// A character in lower case and without its accent. `None` for spaces, punctuation, symbols and emoji. The ranges are
/// fixed, because `apply` must not depend on the Unicode version of a release.
fn keyword_letter(character: char) -> Option<char> {
    match character {
        '0'..='9' | 'A'..='Z' | 'a'..='z' => Some(character.to_ascii_lowercase()),
        'À'..='Å' | 'à'..='å' => Some('a'),
        'È'..='Ë' | 'è'..='ë' => Some('e'),
        'Ì'..='Ï' | 'ì'..='ï' | 'İ' | 'ı' => Some('i'),
        'Ò'..='Ö' | 'ò'..='ö' => Some('o'),
        'Ù'..='Ü' | 'ù'..='ü' => Some('u'),
        _ if character < 'À' => None,
        '\u{300}'..='\u{36f}'
        | '\u{2000}'..='\u{2bff}'
        | '\u{3000}'..='\u{3002}'
        | '\u{fe00}'..='\u{ff0f}'
        | '\u{1f000}'..='\u{1faff}' => None,
        other => Some(other),
    }
}

/// The request of a message that is nothing but a keyword.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Keyword {
    Stop,
    Start,
}

impl Keyword {
    /// Case, accents, spaces and punctuation do not matter.
    pub(super) fn of(common: &Common, text: &str) -> Option<Keyword> {
        let text = Some(text.trim_ascii())
            .filter(|text| !legacy::predates_opt_outs(common) && text.len() <= KEYWORD_BYTES_MAX)?;
        let word: String = text.chars().filter_map(keyword_letter).collect();
        if STOP_WORDS.contains(&word.as_str()) {
            return Some(Keyword::Stop);
        }
        START_WORDS.contains(&word.as_str()).then_some(Keyword::Start)
    }

    /// Changes the tenant's list. A STOP cannot be refused, so it is listed up to twice the share. [`check_recipient`]
    /// stops the tenant's messages long before that.
    pub(super) fn follow(
        self,
        common: &mut Common,
        commerce: &Commerce,
        step: &mut ApplyStep<'_>,
        tenant: TenantId,
        (did, remote): (&str, &str),
    ) {
        if self == Keyword::Start {
            common.take_resource::<SmsOptOut>(tenant, remote);
            return;
        }
        let entry = SmsOptOut { number: remote.to_owned(), time: step.now, did: did.to_owned() };
        if has_opted_out(common, tenant, remote) || entry.check().is_err() {
            return;
        }
        let listed = common.index().usage.of(tenant, Share::SmsOptOuts);
        if TenantShares::of(common, commerce, tenant).check(Share::SmsOptOuts, listed / 2, 0).is_ok() {
            common.put_resource(tenant, entry);
        } else {
            note_hit(step, tenant, Share::SmsOptOuts);
        }
    }
}

pub(super) fn has_opted_out(common: &Common, tenant: TenantId, remote: &str) -> bool {
    common.find::<SmsOptOut>(tenant, remote).is_some()
}

/// Refuses a message to a listed number. A tenant whose list is full sends nothing, because a STOP could get lost.
pub(super) fn check_recipient(
    common: &Common,
    commerce: &Commerce,
    step: &mut ApplyStep<'_>,
    tenant: TenantId,
    remote: &str,
) -> Result<(), Refusal> {
    if has_opted_out(common, tenant, remote) {
        return Err(invalid(
            "to",
            reason!(OptedOut as opted_out, "has opted out of your SMS, and can send START to get them again"),
        ));
    }
    let listed = common.index().usage.of(tenant, Share::SmsOptOuts);
    let room = TenantShares::of(common, commerce, tenant).check(Share::SmsOptOuts, listed, 0);
    room.map_err(|shortage| shortage.refuse(step))
}
