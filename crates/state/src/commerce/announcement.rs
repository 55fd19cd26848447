//! The provider's announcements of maintenance: a banner in the console, and one e-mail to each tenant.

use serde::{Deserialize, Serialize};
use tandem_callflow::reason;
use tandem_encoding::Record;
use utoipa::ToSchema;

use super::{Standing, Topic, recipients};
use crate::apply::ApplyStep;
use crate::billing::address::check_line;
use crate::bounds::{ANNOUNCEMENTS_MAX, DAY_MS, check_paragraphs};
use crate::config::{Common, MailRelay, Resource, StatField, ValidationError, check_name};
use crate::ids::{ClusterTime, TenantId};
use crate::shares::{Share, TenantShares};
use crate::tables::{OrdMap, State};

const TENANTS_MAX: usize = 1_000;
/// No announcement is queued while this many notices wait, so that it neither delays nor displaces the others.
const QUEUED_MAX: usize = 200;

/// A period of maintenance that the provider announces to its tenants, by a banner in the console and by e-mail.
#[derive(Debug, Clone, Default, PartialEq, Eq, Record, Serialize, Deserialize, ToSchema)]
#[serde(default, deny_unknown_fields)]
pub struct Announcement {
    /// Name. The name of the announcement. Example: `"april-upgrade"`.
    #[n(1)]
    pub name: String,
    /// Title. The banner's headline, and the subject of the e-mail. Required. Example: `"Network maintenance"`.
    #[n(2)]
    pub title: String,
    /// Text. Up to 2,000 bytes of plain text. Tandem adds the period in the reader's time zone. Example:
    /// `"Calls may be interrupted for a minute."`.
    #[n(3)]
    #[serde(skip_serializing_if = "String::is_empty")]
    pub text: String,
    /// Start. The start of the maintenance (RFC 3339). Required. Example: `"2028-04-02T02:00:00+01:00"`.
    #[n(4)]
    #[calendar_date]
    #[serde(serialize_with = "ClusterTime::write_rfc3339", deserialize_with = "ClusterTime::read_rfc3339")]
    #[schema(value_type = String, format = DateTime)]
    pub starts: ClusterTime,
    /// End. The end of the maintenance and of the banner (RFC 3339). Required. Example: `"2028-04-02T04:00:00+01:00"`.
    #[n(5)]
    #[calendar_date]
    #[serde(serialize_with = "ClusterTime::write_rfc3339", deserialize_with = "ClusterTime::read_rfc3339")]
    #[schema(value_type = String, format = DateTime)]
    pub ends: ClusterTime,
    /// Days of banner. It appears this many days before the start. If omitted, it appears at once. Example: `3`.
    #[n(6)]
    #[serde(skip_serializing_if = "Option::is_none")]
    pub banner_days: Option<u32>,
    /// Tenants. The names of up to 1,000 tenants. If omitted, it is for all. Example: `["acme"]`.
    #[n(7)]
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub tenants: Vec<String>,
    /// Direct customers only. It is not for the customers of resellers.
    #[n(8)]
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub direct_only: bool,
    /// Admins only. Users and supervisors do not see the banner.
    #[n(9)]
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub admins_only: bool,
    /// Send e-mail. Each tenant gets one e-mail now, and another if you change the period. It needs a mail relay.
    #[n(10)]
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub mail: bool,
}

/// The period of an announcement that a tenant's e-mail was queued for.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Record)]
pub struct AnnouncedPeriod {
    #[n(1)]
    #[calendar_date]
    starts: ClusterTime,
    #[n(2)]
    #[calendar_date]
    ends: ClusterTime,
}

/// A tenant's e-mails, by the announcement's name.
pub(crate) type Announced = OrdMap<String, AnnouncedPeriod>;

impl Announcement {
    /// Whether a tenant is in the audience. One that has no service here is not.
    pub fn is_for(&self, state: &State, tenant: TenantId) -> bool {
        state.tenant(tenant).is_some_and(|config| {
            (self.tenants.is_empty() || self.tenants.contains(&config.name))
                && (!self.direct_only || config.reseller.is_empty())
                && !config.is_staged()
                && state.commerce.customer(tenant).standing() != Standing::Terminated
        })
    }

    pub fn has_banner_at(&self, now: ClusterTime) -> bool {
        let is_near = |days: u32| self.starts.since_ms(now) <= u64::from(days) * DAY_MS;
        now < self.ends && self.banner_days.is_none_or(is_near)
    }

    /// An admin runs the phones, so the address for invoices comes second.
    pub fn recipient(state: &State, tenant: TenantId) -> Option<&str> {
        recipients::or_admin(state, tenant, None).or_else(|| recipients::of_notices(state, tenant))
    }

    /// Those that are still worth an e-mail.
    fn mailable(common: &Common) -> impl Iterator<Item = &Announcement> {
        let (now, has_relay) = (common.time, has_relay(common));
        common
            .all_of::<Announcement>(TenantId::PROVIDER)
            .filter(move |one| has_relay && one.mail && now < one.ends)
    }

    fn period(&self) -> AnnouncedPeriod {
        AnnouncedPeriod { starts: self.starts, ends: self.ends }
    }

    fn is_mailed_to(&self, state: &State, tenant: TenantId) -> bool {
        state.commerce.announced.get(&tenant).and_then(|own| own.get(&self.name)) == Some(&self.period())
    }

    /// An e-mail that would be dropped is not due, so it goes out once the tenant has an address and room for it.
    fn is_due_for(&self, state: &State, tenant: TenantId) -> bool {
        let has_room = || {
            let share = Share::PendingNotices;
            let (own, all) = (state.outbox.used_by(tenant, share), state.outbox.total(share));
            TenantShares::of(&state.common, &state.commerce, tenant).check(share, own, all).is_ok()
        };
        !self.is_mailed_to(state, tenant)
            && self.is_for(state, tenant)
            && Announcement::recipient(state, tenant).is_some()
            && has_room()
    }
}

fn has_relay(common: &Common) -> bool {
    common.all_of::<MailRelay>(TenantId::PROVIDER).next().is_some()
}

fn all_tenants(common: &Common) -> impl Iterator<Item = TenantId> {
    common.config().tenants.keys().map(|(id, _)| *id)
}

fn count_tenants(state: &State, name: &str, test: fn(&Announcement, &State, TenantId) -> bool) -> u32 {
    let Some(one) = state.find::<Announcement>(TenantId::PROVIDER, name) else { return 0 };
    u32::try_from(all_tenants(state).filter(|tenant| test(one, state, *tenant)).count()).unwrap_or(u32::MAX)
}

/// The next tenants that are due an e-mail.
pub(super) fn due_tenants(state: &State) -> Vec<TenantId> {
    let room = QUEUED_MAX.saturating_sub(state.outbox.total(Share::PendingNotices));
    let due = Announcement::mailable(state)
        .flat_map(|one| all_tenants(state).filter(move |tenant| one.is_due_for(state, *tenant)));
    due.take(room).collect()
}

/// Queues a tenant's due e-mails, and notes them in the same step, so that none is queued twice.
pub(super) fn mail_due(state: &mut State, step: &mut ApplyStep<'_>, tenant: TenantId) {
    let all: Vec<Announcement> = Announcement::mailable(state).cloned().collect();
    for one in all {
        if !one.is_due_for(state, tenant) {
            continue;
        }
        let State { common, commerce, outbox, .. } = &mut *state;
        let former = commerce.announced.get(&tenant).cloned().unwrap_or_default();
        let exists = |name: &str| common.find::<Announcement>(TenantId::PROVIDER, name).is_some();
        let mut own: Announced = former.into_iter().filter(|(name, _)| exists(name)).collect();
        own.insert(one.name.clone(), one.period());
        commerce.announced.insert(tenant, own);
        commerce.queue_mail(common, outbox, step, tenant, Topic::Announcement(one.name));
    }
}

impl Resource for Announcement {
    const NOUN: &'static str = "announcement";
    const KEY: &'static str = "name";
    const STATS: &'static [StatField] = &[
        StatField {
            name: "audience",
            description: "Audience. The number of tenants that it is for. Example: `120`.",
            count: |state, _, name| count_tenants(state, name, Announcement::is_for),
        },
        StatField {
            name: "mailed",
            description: "Mailed. The number of tenants whose e-mail about this period is queued or sent. A tenant \
                without an address gets none. Example: `118`.",
            count: |state, _, name| count_tenants(state, name, Announcement::is_mailed_to),
        },
    ];
    const PROVIDER_OWNED: bool = true;
    const MAX: usize = ANNOUNCEMENTS_MAX;

    fn key(&self) -> &str {
        &self.name
    }

    fn is_operator_managed(_: &str) -> bool {
        true
    }

    fn check(&self) -> Result<(), ValidationError> {
        check_name("name", &self.name)?;
        check_line("title", &self.title)?;
        check_paragraphs("text", &self.text)?;
        self.tenants.iter().try_for_each(|name| check_name("tenants", name))?;
        let (field, why) = if self.title.trim().is_empty() {
            ("title", reason!(Required as required, "is missing"))
        } else if self.starts == ClusterTime(0) {
            ("starts", reason!(Required as required, "is missing"))
        } else if self.ends <= self.starts {
            ("ends", reason!(OutOfRange, "must be after `starts`"))
        } else if self.tenants.len() > TENANTS_MAX {
            ("tenants", reason!(BadList as at_most(most = TENANTS_MAX), "has more than {most} items"))
        } else {
            return Ok(());
        };
        Err(ValidationError::new(field, why))
    }

    fn check_against_state(&self, state: &State, _: TenantId) -> Result<(), ValidationError> {
        if self.mail && !has_relay(state) {
            return Err(ValidationError::new("mail", reason!(Required, "needs a mail relay")));
        }
        Ok(())
    }
}
