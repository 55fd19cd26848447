//! DND by the clock. The node that routes a call reads it, because `apply` knows no time zones (decision 0221).

use std::collections::BTreeSet;

use serde::{Deserialize, Serialize};
use tandem_callflow::reason;
use tandem_callflow::step::Schedule;
use tandem_encoding::Record;
use utoipa::ToSchema;

use crate::config::{Common, Kind, Reference, ValidationError, is_number};
use crate::hours::LocalCalendar;
use crate::ids::TenantId;

const EXCEPTIONS_MAX: usize = 100;

/// The hours in which an extension takes calls as in DND, such as lessons or nights. Pages and intercom calls pass.
#[derive(Debug, Clone, Default, PartialEq, Eq, Record, Serialize, Deserialize, ToSchema)]
#[serde(default, deny_unknown_fields)]
pub struct QuietHours {
    /// Hours. The quiet periods in the tenant's time zone, in the format of opening hours. A holiday has none.
    #[n(1)]
    pub hours: Schedule,
    /// Colleagues ring through. The calls and transfers of the tenant's extensions ring as usual.
    #[n(2)]
    pub except_internal: bool,
    /// Allowed callers. Up to 100 numbers whose calls and transfers ring as usual. Example: `["101"]`.
    #[n(3)]
    #[field(dialled = Identity)]
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub except: Vec<String>,
}

impl QuietHours {
    /// Whether a call finds the extension in DND now. `transferor` is empty unless an extension has transferred it.
    pub fn apply_to(&self, common: &Common, tenant: TenantId, caller: &str, transferor: &str) -> bool {
        let calendar = LocalCalendar::of(common, tenant);
        let is_exempt = [caller, transferor].into_iter().any(|number| {
            self.except.iter().any(|one| one == number)
                || (self.except_internal && common.extension(tenant, number).is_some())
        });
        !is_exempt && calendar.is_open(&self.hours, calendar.local(common.time))
    }

    pub(super) fn check(&self) -> Result<(), ValidationError> {
        if self.except.len() > EXCEPTIONS_MAX || !self.except.iter().all(|number| is_number(number)) {
            let why = reason!(
                BadList as bad_numbers(most = EXCEPTIONS_MAX),
                "has an `except` that is not a list of up to {most} numbers"
            );
            return Err(ValidationError::new("quiet_hours", why));
        }
        self.hours.validate().map_err(|why| ValidationError::new("quiet_hours", why))
    }

    pub(super) fn refers_to(&self) -> impl Iterator<Item = Reference> {
        let lists = BTreeSet::from_iter(&self.hours.holiday_lists).into_iter();
        lists.map(|name| Reference { kind: Kind::HolidayList, key: name.clone() })
    }
}
