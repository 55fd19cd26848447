//! The features that have met in one call.

use std::fmt;

use super::scenario::{Action, Fault, Number, Party, Setting, Setup, tenant_of};

/// The events of a call, besides the settings, actions and faults that have a keyword.
const SITUATIONS: &[&str] = &[
    "group",
    "queue",
    "menu",
    "conference",
    "voicemail",
    "pbx",
    "carrier",
    "on-net",
    "confirmation",
    "loop",
    "recall",
];

/// The settings and actions that only the rules of `owed` use.
const WITHOUT_MODEL: &[&str] = &["one-line", "handover", "ring-mobile", "queue-overflow"];

/// The names of all features. A setting counts for a call only if it has a bearing on it.
pub fn features() -> impl Iterator<Item = &'static str> + Clone {
    let all =
        [Setting::KEYWORDS, Action::KEYWORDS, Fault::KEYWORDS, SITUATIONS].into_iter().flatten().copied();
    all.filter(|name| !WITHOUT_MODEL.contains(name))
}

/// The features of one call.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub(super) struct Features(u128);

impl Features {
    pub(super) fn add(&mut self, name: &str) {
        self.0 |= 1 << features().position(|known| known == name).expect("the feature has a name");
    }

    pub(super) fn has(self, name: &str) -> bool {
        let mut one = Features::default();
        one.add(name);
        self.0 & one.0 != 0
    }

    /// Adds those of the settings that the scenario has.
    pub(super) fn add_any(&mut self, setup: &Setup, settings: &[Setting]) {
        settings.iter().filter(|setting| setup.has(setting)).for_each(|setting| self.add(setting.keyword()));
    }

    pub(super) fn add_members(&mut self, setup: &Setup, of: Number) {
        self.add_any(setup, &[Setting::Members { of, are: setup.members(of) }]);
    }

    /// Adds what is special about a connected party's device.
    pub(super) fn add_device(&mut self, setup: &Setup, of: Party) {
        use Setting::*;
        self.add_any(setup, &[DtmfInfo { of }, DtmfTones { of }, LateOffer { of }, NoReplaces { of }]);
        self.add_any(setup, &[Tcp { of }, Tls { of }, Ipv6 { of }, Spelling { of }]);
        self.add_any(setup, &Vec::from_iter(of.extension().map(|own| Defaults { tenant: tenant_of(own) })));
        let traits = [
            ("codecs", setup.codecs(of).is_some()),
            ("srtp", setup.has_srtp(of)),
            ("habit", of.carrier().is_some_and(|carrier| !setup.habits(carrier).is_empty())),
            ("pbx", of.is_pbx()),
            ("carrier", of.carrier().is_some()),
        ];
        traits.into_iter().filter(|(_, has)| *has).for_each(|(name, _)| self.add(name));
    }

    pub(super) fn merge(&mut self, other: Features) {
        self.0 |= other.0;
    }
}

/// For each feature, those that have met it in a call.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Coverage(Vec<Features>);

impl Default for Coverage {
    fn default() -> Coverage {
        Coverage(features().map(|_| Features::default()).collect())
    }
}

impl Coverage {
    pub(super) fn add(&mut self, call: Features) {
        self.0
            .iter_mut()
            .zip(0..)
            .filter(|(_, bit)| call.0 >> bit & 1 == 1)
            .for_each(|(met, _)| met.merge(call));
    }

    pub fn merge(&mut self, other: &Coverage) {
        self.0.iter_mut().zip(&other.0).for_each(|(own, other)| own.merge(*other));
    }

    /// The features that no call has had.
    pub fn unused(&self) -> Vec<&'static str> {
        features().zip(&self.0).filter(|(_, met)| met.0 == 0).map(|(name, _)| name).collect()
    }

    /// Each pair of features, and whether they have met.
    pub fn pairs(&self) -> impl Iterator<Item = (&'static str, &'static str, bool)> {
        features().zip(&self.0).enumerate().flat_map(|(nth, (one, met))| {
            features().enumerate().skip(nth + 1).map(move |(bit, other)| (one, other, met.0 >> bit & 1 == 1))
        })
    }
}

impl fmt::Display for Coverage {
    /// The number of pairs, and then those that have not met.
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let (met, all) = (self.pairs().filter(|(.., has_met)| *has_met).count(), self.pairs().count());
        writeln!(f, "{met} of the {all} pairs of {} features have met in a call", features().count())?;
        for name in features() {
            let missing = self.pairs().filter(|(one, _, has_met)| *one == name && !has_met);
            let missing: Vec<&str> = missing.map(|(_, other, _)| other).collect();
            if !missing.is_empty() {
                writeln!(f, "{name} has not met {}", missing.join(", "))?;
            }
        }
        Ok(())
    }
}
