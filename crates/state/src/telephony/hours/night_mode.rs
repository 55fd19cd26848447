//! The night mode resource: a switch that people set by hand, and that call flows test.

use jiff::Timestamp;
use jiff::civil::Time;
use jiff::tz::TimeZone;
use serde::{Deserialize, Deserializer, Serialize, Serializer};
use serde_json::{Value, json};
use tandem_callflow::reason;
use tandem_encoding::Record;
use utoipa::ToSchema;

use crate::command::Command;
use crate::config::conditional::{ConditionalChanges, StoredVersion};
use crate::config::{
    CodeTable, Common, ConfigChange, Kind, LiveField, Reference, Resource, ResourceEnv, ValidationError,
    check_name,
};
use crate::ids::{ClusterTime, TenantId};
use crate::names;
use crate::tables::State;

const EXTENSIONS_MAX: usize = 100;

/// A night mode (day/night control): a switch that overrides the opening hours. People toggle it with its feature code,
/// a BLF key or the console, and the step `night_mode` routes calls by it.
#[derive(Debug, Clone, Default, PartialEq, Eq, Record, Serialize, Deserialize, ToSchema)]
#[serde(default, deny_unknown_fields)]
pub struct NightMode {
    /// Name. Identifies the night mode in its tenant. 1 to 63 letters, digits, `.`, `_` and `-`. Example: `"main"`.
    #[n(1)]
    pub name: String,
    /// Display name. The name that people see. If empty, they see `name`. Example: `"Close early"`.
    #[n(2)]
    #[field(kept(by = crate::names::complete))]
    #[serde(skip_serializing_if = "Option::is_none")]
    pub display_name: Option<String>,
    /// Feature code. `*` and 2 to 8 digits that no other feature code has. Dialling it toggles the night mode, and a BLF
    /// key on it is lit while the night mode is on. Example: `"*281"`.
    #[n(3)]
    #[serde(skip_serializing_if = "String::is_empty")]
    pub code: String,
    /// Allowed extensions. Up to 100 extensions whose users may switch it. If empty, all may. Administrators and
    /// supervisors always may in the console. Example: `["201"]`.
    #[n(4)]
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub extensions: Vec<String>,
    /// Automatic end. The time of day, in the tenant's time zone, at which it ends if it was switched on without an
    /// end. If empty, it stays on. Example: `"07:00"`.
    #[n(5)]
    #[serde(skip_serializing_if = "String::is_empty")]
    pub auto_off: String,
    /// Active. Whether the night mode is on. If omitted, it keeps its state; a new one is off.
    #[n(6)]
    #[field(support)]
    #[serde(skip_serializing_if = "Option::is_none")]
    pub active: Option<bool>,
    /// End. When the active night mode switches itself off, as an RFC 3339 time. If null, it stays on.
    #[n(7)]
    #[field(support)]
    #[serde(
        serialize_with = "write_time",
        deserialize_with = "read_time",
        skip_serializing_if = "Option::is_none"
    )]
    #[schema(value_type = Option<String>, format = DateTime)]
    #[calendar_date]
    pub until: Option<ClusterTime>,
}

pub(crate) fn write_time<S: Serializer>(at: &Option<ClusterTime>, serializer: S) -> Result<S::Ok, S::Error> {
    at.map(ClusterTime::rfc3339).serialize(serializer)
}

pub(crate) fn read_time<'de, D: Deserializer<'de>>(deserializer: D) -> Result<Option<ClusterTime>, D::Error> {
    let Some(text) = Option::<String>::deserialize(deserializer)? else { return Ok(None) };
    let at = text.parse::<Timestamp>().ok().and_then(cluster_time);
    at.map(Some).ok_or_else(|| {
        serde::de::Error::custom("expected an RFC 3339 time, such as 2026-12-25T07:00:00+01:00")
    })
}

fn cluster_time(at: Timestamp) -> Option<ClusterTime> {
    u64::try_from(at.as_millisecond()).ok().map(ClusterTime)
}

impl NightMode {
    /// The tenant's night mode that has this feature code.
    pub fn with_code<'a>(state: &'a Common, tenant: TenantId, code: &str) -> Option<&'a NightMode> {
        code.starts_with('*')
            .then(|| state.all_of::<NightMode>(tenant).find(|one| one.code == code))
            .flatten()
    }

    pub fn is_active(&self, now: ClusterTime) -> bool {
        self.active == Some(true) && !self.has_ended(now)
    }

    /// Whether its end has passed. It counts as off then, even before the leader has stored that.
    pub fn has_ended(&self, now: ClusterTime) -> bool {
        self.until.is_some_and(|until| until <= now)
    }

    /// The next time after `now` at which the clocks of `zone` show `auto_off`.
    pub fn automatic_end(&self, zone: &str, now: ClusterTime) -> Option<ClusterTime> {
        let (time, zone) =
            (self.auto_off.parse::<Time>().ok()?, TimeZone::get(zone).unwrap_or(TimeZone::UTC));
        let today = zone.to_datetime(Timestamp::from_millisecond(i64::try_from(now.0).ok()?).ok()?).date();
        let on = |day: jiff::civil::Date| cluster_time(zone.to_timestamp(day.to_datetime(time)).ok()?);
        [today, today.tomorrow().ok()?].into_iter().filter_map(on).find(|at| *at > now)
    }

    /// This night mode in another state.
    #[must_use]
    pub fn switched(&self, is_active: bool, until: Option<ClusterTime>) -> NightMode {
        NightMode { active: Some(is_active), until: until.filter(|_| is_active), ..self.clone() }
    }

    /// The command that stores this night mode, unless somebody has changed or deleted it since `state`.
    pub fn into_command(self, state: &State, tenant: TenantId) -> Command {
        let tenant = state.tenant_name(tenant);
        let expected = StoredVersion::of(state, Kind::NightMode, &tenant, &self.name);
        let changes = vec![ConfigChange::put(tenant, self)];
        Command::ConfigureIf(Box::new(ConditionalChanges::new(expected, changes)))
    }
}

impl Resource for NightMode {
    const NOUN: &'static str = "night mode";
    const KEY: &'static str = "name";
    const LIVE_FIELDS: &'static [LiveField] = &[
        LiveField { name: "active", description: "Active. Whether the night mode is on.", value: active },
        LiveField { name: "until", description: "End. When it switches itself off, or null.", value: until },
    ];
    const LISTS_LIVE_FIELDS: bool = true;

    fn key(&self) -> &str {
        &self.name
    }

    fn check(&self) -> Result<(), ValidationError> {
        check_name("name", &self.name)?;
        names::check(self.display_name.as_deref())?;
        let is_digits =
            |rest: &str| (2..=8).contains(&rest.len()) && rest.bytes().all(|b| b.is_ascii_digit());
        if !self.code.is_empty() && !self.code.strip_prefix('*').is_some_and(is_digits) {
            return Err(ValidationError::new(
                "code",
                reason!(BadNumber as expects(example = "*281"), "is not `*` and 2 to 8 digits, such as {example}"),
            ));
        }
        if self.extensions.len() > EXTENSIONS_MAX {
            return Err(ValidationError::new(
                "extensions",
                reason!(BadList as at_most(most = EXTENSIONS_MAX), "has more than {EXTENSIONS_MAX} entries"),
            ));
        }
        let is_time = self
            .auto_off
            .parse::<Time>()
            .is_ok_and(|time| time.strftime("%H:%M").to_string() == self.auto_off);
        if !self.auto_off.is_empty() && !is_time {
            return Err(ValidationError::new(
                "auto_off",
                reason!(BadFormat as expects(example = "07:00"), "is not a time of day such as {example}"),
            ));
        }
        Ok(())
    }

    fn prepare(
        &mut self,
        former: Option<&Self>,
        _: &str,
        edge: &dyn ResourceEnv,
    ) -> Result<(), ValidationError> {
        if self.active.is_none() && self.until.is_some() {
            return Err(ValidationError::new(
                "until",
                reason!(Required as incompatible, "needs `active: true`"),
            ));
        }
        if self.active.is_some() || former.is_none() {
            *self = self.switched(self.is_active(edge.now()), self.until);
        }
        Ok(())
    }

    /// `apply` fills in an omitted state, so that a write never undoes a switch that its node has not seen yet.
    fn keep_runtime_fields(&mut self, former: &Self) {
        if self.active.is_none() {
            (self.active, self.until) = (former.active, former.until);
        }
    }

    fn omit_switched_state(&mut self, is_given: &dyn Fn(&str) -> bool) {
        if !is_given("active") && !is_given("until") {
            (self.active, self.until) = (None, None);
        }
    }

    fn refers_to(&self) -> Vec<Reference> {
        self.extensions
            .iter()
            .map(|number| Reference { kind: Kind::Extension, key: number.clone() })
            .collect()
    }

    fn check_against_state(&self, state: &State, tenant: TenantId) -> Result<(), ValidationError> {
        let other = NightMode::with_code(state, tenant, &self.code);
        // An unchanged code passes, because a later mailbox must not keep the night mode from being switched.
        if other.is_some_and(|other| other.name == self.name) {
            return Ok(());
        }
        let feature = CodeTable::of(state, tenant).collision(&self.code).filter(|_| !self.code.is_empty());
        let why = match (other, feature) {
            (Some(other), _) => reason!(Duplicate, "is the code of the night mode {}", other.name),
            (None, Some(feature)) => {
                reason!(Duplicate, "collides with the feature code `{}`", feature.name())
            }
            (None, None) => return Ok(()),
        };
        Err(ValidationError::new("code", why))
    }

    /// Whether the extension's user may see and switch it.
    fn concerns_extension(&self, extension: &str) -> bool {
        let is_open = self.extensions.is_empty() && !extension.is_empty();
        is_open || self.extensions.iter().any(|allowed| allowed == extension)
    }
}

fn find_active<'a>(state: &'a State, tenant: TenantId, name: &str) -> Option<&'a NightMode> {
    state.find::<NightMode>(tenant, name).filter(|one| one.is_active(state.time))
}

fn active(state: &State, tenant: TenantId, name: &str) -> Value {
    find_active(state, tenant, name).is_some().into()
}

fn until(state: &State, tenant: TenantId, name: &str) -> Value {
    json!(find_active(state, tenant, name).and_then(|one| one.until).map(ClusterTime::rfc3339))
}
