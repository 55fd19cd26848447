//! Legal holds: the CDRs that neither retention nor an erasure removes from the disks (decision 0201).

use serde::{Deserialize, Serialize};
use tandem_callflow::{Span, reason};
use tandem_encoding::Record;
use utoipa::ToSchema;

use crate::archive::{ArchivePayload, ArchiveRecord};
use crate::bounds::{ACTION_MAX, DAY_MS, NAME_MAX, excerpt, truncate};
use crate::config::{Common, Resource, ValidationError, check_e164, check_name};
use crate::ids::{ClusterTime, TenantId};
use crate::tables::State;

/// Keeps the CDRs that meet all of its conditions for disclosures. Retention and erasures still hide them from
/// everybody else, and remove them once no hold has them.
#[derive(Debug, Clone, Default, PartialEq, Eq, Record, Serialize, Deserialize, ToSchema)]
#[serde(default, deny_unknown_fields)]
pub struct LegalHold {
    /// Name. 1 to 63 letters, digits, `.`, `_` and `-`. Example: `"case-17"`.
    #[n(1)]
    pub name: String,
    /// Number. Only the calls from or to this E.164 number, also if it was withheld. Example: `"+441632960111"`.
    #[n(2)]
    #[serde(skip_serializing_if = "String::is_empty")]
    pub number: String,
    /// Tenant. Only the calls of this tenant. The hold outlives the tenant. Example: `"acme"`.
    #[n(3)]
    #[serde(skip_serializing_if = "String::is_empty")]
    pub tenant: String,
    /// Minimum age. Only the calls that ended less than this long ago. Write months and years in days.
    /// Example: `"730d"`.
    #[n(4)]
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(value_type = Option<String>)]
    pub minimum_age: Option<Span>,
    /// Reference. The order or law that requires the hold, up to 256 bytes. Example: `"Order 2027/0415"`.
    #[n(5)]
    #[serde(skip_serializing_if = "String::is_empty")]
    pub reference: String,
    /// The tenants that have had the name `tenant` when the hold was saved. A name can be given again.
    #[n(6)]
    #[serde(skip)]
    pub tenants: Vec<TenantId>,
}

impl LegalHold {
    /// The holds that go with a tenant to another cluster. There they apply to that tenant alone.
    pub(crate) fn following(common: &Common, tenant: TenantId, name: &str) -> Vec<LegalHold> {
        let all = common.all_of::<LegalHold>(TenantId::PROVIDER);
        let own = all.filter(|hold| hold.tenant.is_empty() || hold.tenants.contains(&tenant));
        let narrowed = |(place, hold): (usize, &LegalHold)| {
            let long = format!("{}.{name}", hold.name);
            let own_name = match long.len() <= NAME_MAX {
                _ if !hold.tenant.is_empty() => hold.name.clone(),
                true => long,
                false => format!("{}.{tenant}.{place}", truncate(&long, NAME_MAX - 20)),
            };
            LegalHold { name: own_name, tenant: name.to_owned(), tenants: Vec::new(), ..hold.clone() }
        };
        own.enumerate().map(narrowed).collect()
    }

    fn with_tenants(&mut self, more: impl Iterator<Item = TenantId>) {
        self.tenants.extend(more);
        self.tenants.sort();
        self.tenants.dedup();
    }
}

impl Resource for LegalHold {
    const NOUN: &'static str = "legal hold";
    const KEY: &'static str = "name";
    const PROVIDER_OWNED: bool = true;
    const MAX: usize = 10_000;

    fn key(&self) -> &str {
        &self.name
    }

    fn is_operator_managed(_: &str) -> bool {
        true
    }

    /// Pruning must not lift a hold, because its CDRs would expire at once.
    fn is_ordered(&self, _: &crate::State, _: TenantId) -> bool {
        true
    }

    fn check(&self) -> Result<(), ValidationError> {
        check_name("name", &self.name)?;
        if !self.number.is_empty() {
            check_e164("number", &self.number)?;
        }
        let (field, why) = match self.minimum_age {
            None if self.number.is_empty() && self.tenant.is_empty() => (
                "number",
                reason!(Required as required, "is required, unless `tenant` or `minimum_age` is given"),
            ),
            Some(Span(..DAY_MS)) => (
                "minimum_age",
                reason!(
                    OutOfRange as expects(example = "730d"),
                    "is less than a day (`m` means minutes): write days, such as {example}"
                ),
            ),
            _ if self.reference.len() > ACTION_MAX || self.reference.chars().any(char::is_control) => (
                "reference",
                reason!(
                    TooLong as too_long(most = ACTION_MAX),
                    "is longer than {ACTION_MAX} bytes, or has a control character"
                ),
            ),
            _ => return Ok(()),
        };
        Err(ValidationError::new(field, why))
    }

    fn with_stored_defaults(&self, state: &State) -> Option<LegalHold> {
        let mut resolved = self.clone();
        let present = state.index().by_name.get(&self.tenant).copied();
        resolved.with_tenants(present.into_iter().chain(state.holders.tenants_named(&self.tenant)));
        Some(resolved)
    }

    fn keep_runtime_fields(&mut self, former: &LegalHold) {
        if self.tenant == former.tenant {
            self.with_tenants(former.tenants.iter().copied());
        }
    }

    fn check_against_state(&self, state: &State, _: TenantId) -> Result<(), ValidationError> {
        let former = state.find::<LegalHold>(TenantId::PROVIDER, &self.name);
        let is_known = !self.tenants.is_empty() || former.is_some_and(|former| former.tenant == self.tenant);
        if self.tenant.is_empty() || is_known {
            return Ok(());
        }
        let why = reason!(UnknownReference, "is {:?}, which is not a tenant", excerpt(&self.tenant));
        Err(ValidationError::new("tenant", why))
    }
}

/// The conditions of one hold.
#[derive(Debug, Clone, PartialEq, Eq, Record)]
struct Scope {
    #[n(1)]
    number: String,
    /// Empty for all.
    #[n(2)]
    tenants: Vec<TenantId>,
    #[n(3)]
    age_ms: Option<u64>,
}

/// The conditions of all holds at one time.
#[derive(Debug, Clone, Default, PartialEq, Eq, Record)]
pub struct Holds(Vec<Scope>);

impl Holds {
    pub fn of(common: &Common) -> Holds {
        let scope = |hold: &LegalHold| Scope {
            number: hold.number.clone(),
            tenants: hold.tenants.clone(),
            // Downtime ages data only once it is confirmed.
            age_ms: hold.minimum_age.map(|age| age.0.saturating_add(common.clock.unconfirmed_ms())),
        };
        Holds(common.all_of::<LegalHold>(TenantId::PROVIDER).map(scope).collect())
    }

    /// Those that can apply to a tenant's calls.
    pub(super) fn for_tenant(mut self, tenant: TenantId) -> Holds {
        self.0.retain(|scope| scope.tenants.is_empty() || scope.tenants.contains(&tenant));
        self
    }

    pub fn is_empty(&self) -> bool {
        self.0.is_empty()
    }

    /// Whether a hold keeps the record at this time.
    pub fn keep(&self, record: &ArchiveRecord, now: ClusterTime) -> bool {
        let ArchivePayload::Cdr(cdr) = &record.payload else { return false };
        self.apply_to(cdr.tenant, now.since_ms(cdr.end), &|number| cdr.involves(number))
    }

    /// Whether a hold applies to something of a tenant that ended so long ago.
    pub(crate) fn apply_to(&self, tenant: TenantId, age_ms: u64, has_number: &dyn Fn(&str) -> bool) -> bool {
        self.0.iter().any(|scope| {
            (scope.tenants.is_empty() || scope.tenants.contains(&tenant))
                && scope.age_ms.is_none_or(|least| age_ms < least)
                && (scope.number.is_empty() || has_number(&scope.number))
        })
    }

    /// Whether one of these holds has since been removed or changed.
    pub(super) fn has_lifted(&self, present: &Holds) -> bool {
        self.0.iter().any(|scope| !present.0.contains(scope))
    }

    pub(super) fn shortest_age_ms(&self) -> Option<u64> {
        self.0.iter().filter_map(|scope| scope.age_ms).min()
    }
}
