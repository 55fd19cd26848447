//! A tenant's table of feature codes (star codes), and the feature that dialled keys stand for.

mod collisions;
mod presets;
#[cfg(test)]
mod tests;

use std::cmp::Reverse;
use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};
use tandem_encoding::Record;
use utoipa::ToSchema;

use crate::config::{Common, NightMode, Number, NumberTarget, is_number};
use crate::ids::TenantId;

pub(crate) use collisions::{check, check_against_state, warnings};
pub(crate) use presets::ACCOUNT_CODE_MAX;
pub use presets::{CodePreset, Feature};
use presets::{ROWS, Row, Takes, is_digits};

/// The most keys of a code without a star, including a parking slot.
pub const DIGIT_CODE_MAX: usize = 4;
/// A parked call stores its slot behind this prefix whatever the table says, so that it outlives a change of the table.
pub const STORED_SLOT_PREFIX: &str = "*5";

/// A tenant's feature codes: a preset, and the single codes that differ from it.
#[derive(Debug, Clone, PartialEq, Eq, Default, Record, Serialize, Deserialize, ToSchema)]
#[serde(default, deny_unknown_fields)]
pub struct FeatureCodes {
    /// Preset. The product whose codes the tenant uses. Example: `"freepbx"`.
    #[n(1)]
    pub preset: CodePreset,
    /// Changed codes. Codes by the name of their feature, in place of the preset's. An empty code is switched off.
    /// Example: `{"voicemail":"*86"}`.
    #[n(2)]
    #[serde(skip_serializing_if = "BTreeMap::is_empty")]
    pub codes: BTreeMap<String, String>,
}

static DEFAULT_CODES: FeatureCodes = FeatureCodes { preset: CodePreset::Tandem, codes: BTreeMap::new() };

impl FeatureCodes {
    /// The codes that are switched on, by the name of their feature.
    pub fn by_name(&self) -> BTreeMap<String, String> {
        ROWS.iter().filter_map(|row| Some((row.name.to_owned(), self.code_of(row)?.to_owned()))).collect()
    }

    /// The codes that a person's number can follow.
    pub(crate) fn before_numbers(&self) -> Vec<String> {
        let all =
            self.active().filter(|(row, _)| !matches!(row.takes, Takes::Nothing | Takes::Slot | Takes::Time));
        all.filter(|(row, _)| row.takes != Takes::SpeedDial).map(|(_, code)| code.to_owned()).collect()
    }

    fn code_of(&self, row: &Row) -> Option<&str> {
        let code = self.codes.get(row.name).map_or(row.code_in(self.preset), String::as_str);
        Some(code).filter(|code| !code.is_empty())
    }

    /// The codes that claim their keys. An attended transfer is keyed during a call, and the preset's phone test is
    /// younger than the tenants' codes, so it yields to them.
    fn active(&self) -> impl Iterator<Item = (&'static Row, &str)> {
        let claims = |row: &&Row| match row.feature {
            Feature::AttendedTransfer => false,
            Feature::PhoneTest => self.codes.contains_key(row.name),
            _ => true,
        };
        ROWS.iter().filter(claims).filter_map(move |row| Some((row, self.code_of(row)?)))
    }
}

/// The options of one outbound call, which the user dials as codes around the number.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default)]
pub struct CallOptions<'a> {
    pub is_withheld: bool,
    /// A key of the tenant's `caller_ids`.
    pub caller_id: Option<&'a str>,
    pub account_code: Option<&'a str>,
}

/// The feature codes of one tenant, as they apply to its numbering plan.
#[derive(Clone, Copy)]
pub struct CodeTable<'a> {
    common: &'a Common,
    tenant: TenantId,
    config: &'a FeatureCodes,
}

impl<'a> CodeTable<'a> {
    pub fn of(common: &'a Common, tenant: TenantId) -> CodeTable<'a> {
        let config = common.tenant(tenant).and_then(|config| config.feature_codes.as_deref());
        CodeTable { common, tenant, config: config.unwrap_or(&DEFAULT_CODES) }
    }

    /// `None` if the code is switched off.
    pub fn code(self, feature: Feature) -> Option<&'a str> {
        self.config.code_of(feature.row()?)
    }

    /// The code of a parking slot of one or two digits.
    pub fn slot_code(self, slot: &str) -> Option<String> {
        let (code, width) = (self.code(Feature::Park)?, if self.pads_slots() { 2 } else { 1 });
        let slot = format!("{slot:0>width$}");
        Takes::Slot.fits(code, &slot).then(|| format!("{code}{slot}"))
    }

    /// The code of the slot that a parked call has stored.
    pub fn stored_slot_code(self, stored: &str) -> String {
        let code = stored.strip_prefix(STORED_SLOT_PREFIX).and_then(|slot| self.slot_code(slot));
        code.unwrap_or_else(|| stored.to_owned())
    }

    /// FusionPBX writes slot 1 as `*5901`.
    fn pads_slots(self) -> bool {
        self.config.preset == CodePreset::Fusionpbx
            && self.code(Feature::Park).is_some_and(|code| code.starts_with('*'))
    }

    /// The feature that the keys dial, and what follows its code. The longest code wins.
    pub fn find(self, dialled: &str) -> Option<(Feature, &str)> {
        let has_star = dialled.starts_with('*');
        let is_default = *self.config == DEFAULT_CODES;
        if !has_star && (is_default || dialled.len() > DIGIT_CODE_MAX) {
            return None;
        }
        let queue = self.code(Feature::QueueToggle).and_then(|code| dialled.strip_prefix(code));
        if let Some(number) = queue.filter(|number| has_star && self.queue_at(number).is_some()) {
            return Some((Feature::QueueToggle, number));
        }
        let matching = self.config.active().filter_map(|(row, code)| {
            Some((row.feature, dialled.strip_prefix(code).filter(|rest| row.takes.fits(code, rest))?))
        });
        // FreePBX's `*7201` is the mailbox of 7201 if that exists, and not a forward to 01.
        let is_mailbox = |rest: &str| rest.len() + 1 == dialled.len() && self.is_internal(rest);
        let (feature, rest) =
            matching.max_by_key(|(_, rest)| (rest.is_empty(), is_mailbox(rest), Reverse(rest.len())))?;
        if !has_star && (self.is_internal(dialled) || self.common.is_emergency(self.tenant, dialled)) {
            return None;
        }
        let is_padded =
            matches!(feature, Feature::Park | Feature::Unpark) && rest.len() == 2 && self.pads_slots();
        Some((feature, rest.strip_prefix('0').filter(|_| is_padded).unwrap_or(rest)))
    }

    /// The codes that work, by the name of their feature.
    pub fn by_name(self) -> BTreeMap<String, String> {
        let mut codes = self.config.by_name();
        codes.retain(|name, code| name != Feature::PhoneTest.name() || self.is_phone_test(code));
        codes
    }

    /// Whether the keys dial the phone test. They do not if they have another meaning for the tenant.
    pub fn is_phone_test(self, dialled: &str) -> bool {
        self.code(Feature::PhoneTest) == Some(dialled)
            && !super::legacy::predates_phone_test(self.common)
            && self.find(dialled).map_or(dialled.starts_with('*'), |(feature, rest)| {
                feature == Feature::PhoneTest
                    || (feature.row().is_some_and(|row| row.takes.is_extension()) && !self.is_internal(rest))
            })
    }

    /// The queue that has this internal number, which can follow the code that toggles an agent's login.
    pub fn queue_at(self, number: &str) -> Option<String> {
        let NumberTarget::Queue(name) = &self.common.find::<Number>(self.tenant, number)?.to else {
            return None;
        };
        (!crate::queues::legacy::predates_log(self.common)).then(|| name.clone())
    }

    /// Whether the keys change a setting of whoever dials them, or with that extension's rights.
    pub fn is_personal(self, dialled: &str) -> bool {
        if NightMode::with_code(self.common, self.tenant, dialled).is_some() {
            return true;
        }
        self.find(dialled).is_some_and(|(feature, rest)| match feature {
            Feature::SpeedDial => rest.contains('*'),
            other => other.is_personal(),
        })
    }

    /// Separates the options of a call from what is to be called.
    pub fn call_options(self, dialled: &str) -> (CallOptions<'_>, &str) {
        let (mut options, mut number) = (CallOptions::default(), dialled);
        while let Some((feature, rest)) = self.find(number) {
            match (feature, rest.split_once('*')) {
                (Feature::Withhold, _) => (options.is_withheld, number) = (true, rest),
                (Feature::CallerId, Some((key, to))) => (options.caller_id, number) = (Some(key), to),
                (Feature::AccountCode, Some((code, to))) => (options.account_code, number) = (Some(code), to),
                _ => break,
            }
        }
        match self.trailing_account_code(number) {
            Some((to, code)) => (CallOptions { account_code: Some(code), ..options }, to),
            None => (options, number),
        }
    }

    /// The number and the account code of `02079460000*634711`.
    fn trailing_account_code(self, dialled: &str) -> Option<(&str, &str)> {
        let (number, rest) = dialled.split_at_checked(dialled.find('*')?)?;
        let code = rest.strip_prefix(self.code(Feature::AccountCode)?)?;
        (is_number(number) && is_digits(code, ACCOUNT_CODE_MAX)).then_some((number, code))
    }

    /// The feature whose code these keys would collide with, if they were a code too.
    pub fn collision(self, code: &str) -> Option<Feature> {
        self.config.feature_at(self.common, self.tenant, code)
    }

    fn is_internal(self, number: &str) -> bool {
        self.common.mailbox(self.tenant, number).is_some()
            || self.common.find::<Number>(self.tenant, number).is_some()
    }
}
