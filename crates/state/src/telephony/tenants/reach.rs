//! The settings of an extension that depend on the caller or the time: forward exceptions, forwards for internal
//! callers, and a mobile that rings with its phones.

use jiff::Timestamp;
use jiff::tz::TimeZone;
use tandem_callflow::reason;
use tandem_callflow::step::Schedule;

use crate::bounds::excerpt;
use crate::config::{Extension, Forward, ValidationError, is_number};
use crate::ids::ClusterTime;

/// The entry in [`Extension::forward_except`] that stands for all extensions.
const INTERNAL: &str = "internal";
const EXCEPTIONS_MAX: usize = 200;
const HOURS_MAX: usize = 20;

impl Extension {
    /// Whether the mobile rings with the phones, at least during its hours.
    pub fn rings_mobile(&self) -> bool {
        self.ring_mobile == Some(true)
    }

    /// Not for `apply`, because nodes may have different rules for a time zone.
    pub fn rings_mobile_at(&self, now: ClusterTime, zone: &str) -> bool {
        let Some(open) = self.mobile_hours.clone() else { return self.rings_mobile() };
        let at = i64::try_from(now.0).ok().and_then(|ms| Timestamp::from_millisecond(ms).ok());
        let local = TimeZone::get(zone).unwrap_or(TimeZone::UTC).to_datetime(at.unwrap_or_default());
        self.rings_mobile() && Schedule { open, ..Schedule::default() }.is_open_at(local)
    }

    /// The forwards for one call, if they can differ from `forward`. `is_source` recognises its caller or transferor.
    pub fn forward_for(&self, is_internal: bool, is_source: impl Fn(&str) -> bool) -> Option<Forward> {
        let (except, internal) =
            (self.forward_except.as_deref().unwrap_or_default(), self.forward_internal.as_deref());
        if except.is_empty() && internal.is_none() {
            return None;
        }
        let mut rules = self.forward.as_deref().cloned().unwrap_or_default();
        if is_internal && except.iter().any(|entry| entry == INTERNAL) {
            rules.always.clear();
        }
        if let Some(Forward { always, busy, no_answer, unreachable, after }) =
            internal.filter(|_| is_internal)
        {
            let own = [&mut rules.always, &mut rules.busy, &mut rules.no_answer, &mut rules.unreachable];
            let pairs = own.into_iter().zip([always, busy, no_answer, unreachable]);
            pairs.filter(|(_, to)| !to.is_empty()).for_each(|(own, to)| own.clone_from(to));
            rules.after = after.or(rules.after);
        }
        if except.iter().any(|entry| entry != INTERNAL && is_source(entry)) {
            rules.always.clear();
        }
        Some(rules)
    }

    /// A request that removes the mobile's number also stops its ringing, unless it asks for both.
    pub(super) fn complete_reach(&mut self, former: Option<&Extension>) {
        let kept = || former?.ring_mobile.filter(|_| !self.mobile.is_empty() && self.pbx.is_none());
        self.ring_mobile = self.ring_mobile.or_else(kept).filter(|rings| *rings);
    }

    pub(super) fn check_reach(&self) -> Result<(), ValidationError> {
        let except = self.forward_except.as_deref().unwrap_or_default();
        let (field, why) = if self.rings_mobile() && self.mobile.is_empty() {
            ("ring_mobile", reason!(Required as needs_mobile, "requires a `mobile`"))
        } else if self.rings_mobile() && self.pbx.is_some() {
            ("ring_mobile", reason!(NotApplicable as incompatible, "is not for a PBX"))
        } else if self.mobile_hours.as_ref().is_some_and(|hours| hours.len() > HOURS_MAX) {
            (
                "mobile_hours",
                reason!(BadList as at_most(most = HOURS_MAX), "has more than {HOURS_MAX} periods"),
            )
        } else if except.len() > EXCEPTIONS_MAX {
            (
                "forward_except",
                reason!(BadList as at_most(most = EXCEPTIONS_MAX), "has more than {EXCEPTIONS_MAX} entries"),
            )
        } else if let Some(wrong) = except.iter().find(|one| *one != INTERNAL && !is_number(one)) {
            let shown = excerpt(wrong);
            (
                "forward_except",
                reason!(
                    BadNumber as needs_number,
                    "has {shown:?}; write a number without spaces, or `internal`"
                ),
            )
        } else if let Some(Err(wrong)) = self.forward_internal.as_ref().map(|rules| rules.check(&self.number))
        {
            ("forward_internal", wrong.why)
        } else {
            return Ok(());
        };
        Err(ValidationError::new(field, why))
    }
}
