//! DND by the clock. The node that routes a call reads it, because `apply` knows no time zones (decision 0221).

use std::collections::BTreeSet;

use serde::{Deserialize, Serialize};
use tandem_callflow::step::Schedule;
use tandem_encoding::Record;
use utoipa::ToSchema;

use crate::config::{Common, Kind, Reference, ValidationError};
use crate::hours::LocalCalendar;
use crate::ids::TenantId;

/// The hours in which an extension takes calls as in DND, such as lessons or nights. Pages and intercom calls pass.
#[derive(Debug, Clone, Default, PartialEq, Eq, Record, Serialize, Deserialize, ToSchema)]
#[serde(default, deny_unknown_fields)]
pub struct QuietHours {
    /// Hours. The quiet periods in the tenant's time zone, in the format of opening hours. A holiday has none.
    #[n(1)]
    pub hours: Schedule,
    /// Colleagues ring through. Calls from the tenant's extensions ring as usual.
    #[n(2)]
    pub except_internal: bool,
}

impl QuietHours {
    /// Whether a call from `caller` finds the extension in DND now.
    pub fn apply_to(&self, common: &Common, tenant: TenantId, caller: &str) -> bool {
        let calendar = LocalCalendar::of(common, tenant);
        let is_exempt = self.except_internal && common.extension(tenant, caller).is_some();
        !is_exempt && calendar.is_open(&self.hours, calendar.local(common.time))
    }

    pub(super) fn check(&self) -> Result<(), ValidationError> {
        self.hours.validate().map_err(|why| ValidationError::new("quiet_hours", why))
    }

    pub(super) fn refers_to(&self) -> impl Iterator<Item = Reference> {
        let lists = BTreeSet::from_iter(&self.hours.holiday_lists).into_iter();
        lists.map(|name| Reference { kind: Kind::HolidayList, key: name.clone() })
    }
}
