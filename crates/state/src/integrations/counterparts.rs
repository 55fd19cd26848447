//! The last error of each counterpart, which its tenant sees until an exchange succeeds or the resource changes.

use serde_json::Value;
use tandem_encoding::Record;

use crate::bounds::truncate;
use crate::config::{Common, Kind, LiveField, Reference, ResourceTable};
use crate::ids::{ClusterTime, TenantId};
use crate::privacy::Person;
use crate::tables::{OrdMap, Owner, ResourceChange, State, Subject, subject_tables};

subject_tables! {
    /// The health of the connections to other systems.
    pub struct Counterparts {
        stored {
            /// The counterparts whose last exchange failed.
            30 errors: OrdMap<Counterpart, CounterpartError> =>
                Owner::Key(Counterpart::first),
                Bound::Follows(Share::Flows),
                Travel::Stays("deliveries refer to this cluster's events and CDR numbers");
        }
    }
}

impl Subject for Counterparts {
    fn follow_resource(&mut self, _: &Common, change: ResourceChange<'_>) {
        self.forget_errors(change.owner, change.kind, change.key);
    }

    fn removal_blocker(&self, _: &State, _: TenantId, _: Kind, _: &str) -> Option<String> {
        None
    }

    fn erase(&mut self, _: &Common, _: &Person) {}

    fn shift_times(&mut self, _: &Common, by_ms: i64) {
        self.errors.shift_times(by_ms);
    }
}

const ERROR_BYTES_MAX: usize = 400;

/// Another system, as one tenant or the provider uses it. The resource that configures it names it: a webhook, a CRM,
/// or the call flow that streams to a bot.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord, Record)]
pub struct Counterpart {
    /// The tenant that sees the error. It also sees those that a provider's service caused for it.
    #[n(1)]
    pub tenant: TenantId,
    #[n(2)]
    pub kind: Kind,
    #[n(3)]
    pub key: String,
}

impl Counterpart {
    /// The tenant's smallest value, for range scans.
    pub(crate) fn first(tenant: TenantId) -> Counterpart {
        Counterpart { tenant, kind: Kind::FIRST, key: String::new() }
    }

    pub fn of<T: ResourceTable>(tenant: TenantId, key: &str) -> Counterpart {
        Counterpart { tenant, kind: T::KIND, key: key.to_owned() }
    }
}

/// A counterpart's failure.
#[derive(Debug, Clone, PartialEq, Eq, Record)]
pub struct CounterpartError {
    /// The first failure since the last success.
    #[n(1)]
    pub since: ClusterTime,
    /// The time of `text`.
    #[n(2)]
    pub at: ClusterTime,
    /// The last error, without URLs or secrets.
    #[n(3)]
    pub text: String,
}

impl CounterpartError {
    /// The part of an error that is stored.
    pub fn stored(text: &str) -> &str {
        truncate(text, ERROR_BYTES_MAX)
    }

    /// The field `last_error` of a resource that configures a counterpart.
    pub const fn field<T: ResourceTable>() -> LiveField {
        LiveField {
            name: "last_error",
            description: "Last error. Why the last exchange with the other system failed, or null if it succeeded. \
                          Example: `\"the server answered 503\"`.",
            value: last_error::<T>,
        }
    }
}

/// The provider sees the newest error that its service caused for anybody.
fn last_error<T: ResourceTable>(state: &State, tenant: TenantId, key: &str) -> Value {
    let error = if tenant == TenantId::PROVIDER && T::SERVES_TENANTS {
        let all = state.counterparts.errors.iter().filter(|(of, _)| of.kind == T::KIND && of.key == key);
        all.map(|(_, error)| error).max_by_key(|error| error.at)
    } else {
        state.counterparts.errors.get(&Counterpart::of::<T>(tenant, key))
    };
    error.map_or(Value::Null, |error| error.text.as_str().into())
}

impl Counterparts {
    /// The failing counterparts of a tenant or of the provider.
    pub fn counterpart_errors(
        &self,
        tenant: TenantId,
    ) -> impl Iterator<Item = (&Counterpart, &CounterpartError)> {
        self.errors.range(Counterpart::first(tenant)..).take_while(move |(of, _)| of.tenant == tenant)
    }

    pub(crate) fn note_error(
        &mut self,
        common: &Common,
        counterpart: &Counterpart,
        error: &str,
        now: ClusterTime,
    ) {
        let Counterpart { tenant, kind, key } = counterpart;
        let has_owner = *tenant == TenantId::PROVIDER || common.tenant(*tenant).is_some();
        if error.is_empty()
            || !has_owner
            || !common.has(*tenant, &Reference { kind: *kind, key: key.clone() })
        {
            self.errors.remove(counterpart);
            return;
        }
        let since = self.errors.get(counterpart).map_or(now, |known| known.since);
        let text = CounterpartError::stored(error).to_owned();
        self.errors.insert(counterpart.clone(), CounterpartError { since, at: now, text });
    }

    pub(crate) fn forget_errors(&mut self, owner: TenantId, kind: Kind, key: &str) {
        if self.errors.is_empty() {
            return;
        }
        let mut rows = vec![Counterpart { tenant: owner, kind, key: key.to_owned() }];
        if owner == TenantId::PROVIDER {
            let is_served =
                |of: &&Counterpart| of.kind == kind && of.key == key && kind.owner(of.tenant) == owner;
            rows.extend(self.errors.keys().filter(is_served).cloned());
        }
        rows.iter().for_each(|row| drop(self.errors.remove(row)));
    }
}
