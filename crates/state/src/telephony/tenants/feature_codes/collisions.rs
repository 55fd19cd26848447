//! Checks a table of feature codes: the form of each code, and that no keys have two meanings.

use tandem_callflow::{Message, Reason, ReasonCode, message, reason};

use super::presets::{Feature, ROWS, Row, SAMPLES, Takes, is_digits};
use super::{CodeTable, DIGIT_CODE_MAX, FeatureCodes};
use crate::bounds::excerpt;
use crate::config::{Common, NightMode, Number, Tenant, ValidationError};
use crate::emergency::numbers;
use crate::ids::TenantId;

/// The most keys of a code with a star.
const CODE_MAX: usize = 8;
/// The fixed codes that a user keys during a call.
const IN_CALL_CODES: [(&str, &str); 3] =
    [("recording", "*1"), ("the blind transfer", "*2"), ("the move to a mobile", "*40")];
/// The most collisions that a refusal names.
const NAMED_MAX: usize = 5;

fn is_well_formed(row: &Row, code: &str) -> bool {
    if row.feature == Feature::AttendedTransfer && !code.is_empty() && !code.starts_with('*') {
        return false;
    }
    match code.strip_prefix('*') {
        Some("") => row.feature == Feature::LeaveVoicemail,
        Some(rest) => code.len() <= CODE_MAX && rest.bytes().all(|b| b.is_ascii_digit() || b == b'*'),
        None if row.takes == Takes::Slot => is_digits(code, DIGIT_CODE_MAX - 1),
        None => {
            code.is_empty()
                || (row.takes == Takes::Nothing && code.len() > 1 && is_digits(code, DIGIT_CODE_MAX))
        }
    }
}

/// Whether a code claims the keys. A star alone yields to every other code, and a code that an extension follows yields
/// to those that are one digit longer.
fn claims((row, code): (&Row, &str), keys: &str) -> bool {
    let yields = |rest: &str| code == "*" || (row.takes.is_extension() && rest.len() == 1);
    keys.strip_prefix(code).is_some_and(|rest| row.takes.fits(code, rest) && !yields(rest))
}

impl FeatureCodes {
    /// The feature that a further code with these keys would hide, or be mistaken for. A code that takes digits also
    /// counts alone and with its key, and a star alone counts before the number of a mailbox.
    pub(super) fn feature_at(&self, common: &Common, tenant: TenantId, keys: &str) -> Option<Feature> {
        let begins = |row: &Row, code: &str| {
            keys.strip_prefix(code).is_some_and(|rest| {
                rest.is_empty()
                    || matches!(row.takes, Takes::Keyed(max) if is_digits(rest, max))
                    || (code == "*" && common.mailbox(tenant, rest).is_some())
            })
        };
        let claimed = self.active().find(|entry| claims(*entry, keys));
        claimed.or_else(|| self.active().find(|entry| begins(entry.0, entry.1))).map(|(row, _)| row.feature)
    }

    fn collisions(&self) -> Vec<Message> {
        let entries: Vec<(&Row, &str)> = self.active().collect();
        let takes_from = |one: (&Row, &str), (row, code): (&Row, &str)| {
            let mut uses =
                SAMPLES.iter().filter(|rest| code.starts_with(one.1) && row.takes.fits(code, rest));
            uses.any(|rest| claims(one, &format!("{code}{rest}")))
        };
        let mut found = Vec::new();
        for (at, one) in entries.iter().enumerate() {
            let others = entries.iter().skip(at + 1);
            for other in others.filter(|other| takes_from(*one, **other) || takes_from(**other, *one)) {
                let name = other.0.name;
                found.push(message!(
                    codes_collide(code = one.1, other = other.1),
                    "{} ({code}) collides with {name} ({other})",
                    one.0.name
                ));
            }
        }
        found
    }

    /// The numbers that the codes without a star stand for, each with its feature's name.
    fn numbers(&self) -> Vec<(&'static str, String)> {
        let mut numbers = Vec::new();
        for (row, code) in self.active().filter(|(_, code)| !code.starts_with('*')) {
            match row.takes {
                Takes::Slot => numbers.extend((0..=9).map(|slot| (row.name, format!("{code}{slot}")))),
                _ => numbers.push((row.name, code.to_owned())),
            }
        }
        numbers
    }

    fn internal_collisions(&self, common: &Common, tenant: TenantId) -> Vec<Message> {
        let table = CodeTable::of(common, tenant);
        let taken = self.numbers().into_iter().filter(|(_, number)| table.is_internal(number));
        taken
            .map(|(name, number)| {
                message!(
                    code_collides(number),
                    "{name} collides with the extension or internal number {number}"
                )
            })
            .collect()
    }
}

fn refuse(mut collisions: Vec<Message>) -> Result<(), ValidationError> {
    collisions.truncate(NAMED_MAX);
    let Some(first) = collisions.first().cloned() else { return Ok(()) };
    let all = Message::texts(&collisions).join(", ");
    let text = format!("are ambiguous: {all}; change or switch off a code");
    let why = Reason::of(ReasonCode::Duplicate, Message { text, ..first });
    Err(ValidationError::new("feature_codes", why))
}

/// Checks the tenant's `feature_codes` and `caller_ids` by themselves.
pub(crate) fn check(tenant: &Tenant) -> Result<(), ValidationError> {
    for (key, did) in tenant.caller_ids.iter().flatten() {
        if !is_digits(key, 2) {
            let why = reason!(
                BadFormat as bad_speed_key,
                "has the key {}, which is not one or two digits",
                excerpt(key)
            );
            return Err(ValidationError::new("caller_ids", why));
        }
        crate::config::check_e164("caller_ids", did)?;
    }
    let Some(config) = tenant.feature_codes.as_deref() else { return Ok(()) };
    for (name, code) in &config.codes {
        let why = match ROWS.iter().find(|row| row.name == name.as_str()) {
            Some(row) if is_well_formed(row, code) => continue,
            Some(_) => {
                reason!(
                    BadFormat as bad_feature_code(value = excerpt(code), most = 7),
                    "cannot have {value} for {name}: a code is '*' and up to {most} digits and stars, or a few \
                     digits if no number follows it"
                )
            }
            None => reason!(UnknownReference, "name {}, which is not a feature", excerpt(name)),
        };
        return Err(ValidationError::new("feature_codes", why));
    }
    // People dial 9 or 0 before an emergency number, from habit.
    let is_emergency = |number: &str| {
        let mut all = tenant.dial_rules.iter().flat_map(numbers::of_rules);
        all.any(|known| known == number || number.strip_prefix(['9', '0']) == Some(known))
    };
    let mut collisions = config.collisions();
    // The code can replace the blind transfer's, which hanging up makes anyway.
    let attended = config
        .codes
        .get(Feature::AttendedTransfer.name())
        .filter(|code| !["", "*2"].contains(&code.as_str()));
    for (name, fixed) in IN_CALL_CODES {
        let taken = attended.filter(|code| code.starts_with(fixed) || fixed.starts_with(code.as_str()));
        collisions.extend(taken.map(|code| {
            message!(
                codes_collide(code, other = fixed),
                "attended_transfer ({code}) collides with {name} ({fixed})"
            )
        }));
    }
    for (name, number) in config.numbers().into_iter().filter(|(_, number)| is_emergency(number)) {
        collisions
            .push(message!(code_collides(number), "{name} collides with the emergency number {number}"));
    }
    refuse(collisions)
}

/// Checks a changed table against the tenant's numbers and night modes. An unchanged one passes, because a later
/// extension must not keep the tenant's other settings from changing.
pub(crate) fn check_against_state(
    wanted: &Tenant,
    common: &Common,
    tenant: TenantId,
) -> Result<(), ValidationError> {
    let is_new = |name: &&String| {
        [Feature::PhoneTest, Feature::AttendedTransfer].map(Feature::name).contains(&name.as_str())
    };
    if let Some(name) = wanted.feature_codes.iter().flat_map(|own| own.codes.keys()).find(is_new)
        && crate::tenants::legacy::predates_phone_test(common)
    {
        let why = reason!(UnknownReference, "name {}, which is not a feature", excerpt(name));
        return Err(ValidationError::new("feature_codes", why));
    }
    if common.tenant(tenant).is_none_or(|former| former.feature_codes == wanted.feature_codes) {
        return Ok(());
    }
    let config = wanted.feature_codes.as_deref().unwrap_or(&super::DEFAULT_CODES);
    let mut collisions = config.internal_collisions(common, tenant);
    for NightMode { name, code, .. } in
        common.all_of::<NightMode>(tenant).filter(|mode| !mode.code.is_empty())
    {
        let taken = config.feature_at(common, tenant, code).map(Feature::name);
        collisions.extend(taken.map(|feature| {
            message!(code_collides(number = code), "{feature} collides with the night mode {name} ({code})")
        }));
    }
    refuse(collisions)
}

/// The codes that an internal number hides, and the caller IDs that the tenant does not have.
pub(crate) fn warnings(common: &Common, tenant: TenantId) -> Vec<Message> {
    let Some(config) = common.tenant(tenant) else { return Vec::new() };
    let name = &config.name;
    let hidden = CodeTable::of(common, tenant).config.internal_collisions(common, tenant).into_iter();
    let hidden = hidden.map(|one| {
        message!(
            feature_code_hidden(number = one.params.get("number")),
            "tenant {name}: the feature code {one}, which takes precedence"
        )
    });
    let lost =
        config.caller_ids.iter().flatten().filter(|(_, did)| common.find::<Number>(tenant, did).is_none());
    let lost = lost.map(|(key, did)| {
        message!(
            names_foreign_did(number = did),
            "tenant {name}: caller_ids.{key} names {did}, which is not its DID"
        )
    });
    hidden.chain(lost).collect()
}
