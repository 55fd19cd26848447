//! The [`Resource`] trait, which defines the behaviour of a resource type, and the checks that the types share.

mod kinds;

use std::fmt::Debug;

use serde::Serialize;
use serde::de::DeserializeOwned;
use tandem_callflow::{Reason, reason};
use tandem_encoding::Record;
use utoipa::ToSchema;

use crate::bounds::{NAME_MAX, excerpt};
use crate::ids::{ClusterTime, TenantId};
use crate::tables::State;

pub use kinds::*;

/// The metadata, validation and hooks of a resource type. Its number, list name and version are in its row of
/// `for_each_resource`.
pub trait Resource:
    Clone + Debug + Default + PartialEq + Record + Serialize + DeserializeOwned + ToSchema + Send + Sync + 'static
{
    /// The type's name in messages, such as `extension`.
    const NOUN: &'static str;
    /// The field that identifies a resource within its tenant.
    const KEY: &'static str;
    /// Whether [`Resource::complete`] alone decides which stored secrets stay, also when an apply file omits them.
    const COMPLETES_SECRETS: bool = false;
    /// Read-only numeric fields that the API adds, such as current usage.
    const STATS: &'static [StatField] = &[];
    /// Read-only status fields that the API adds when a single resource is requested.
    const LIVE_FIELDS: &'static [LiveField] = &[];
    /// Whether lists have the live fields too, and not only a single resource.
    const LISTS_LIVE_FIELDS: bool = false;
    /// Whether calls can have the resource's key as their caller or callee.
    const HAS_CALLS: bool = false;
    /// Whether this is the tenant type, which owns other resources.
    const IS_TENANT: bool = false;
    /// Whether the provider can own a resource of this type.
    const PROVIDER_OWNED: bool = false;
    /// Whether a tenant can own a resource of this type.
    const TENANT_OWNED: bool = !Self::IS_TENANT && !Self::PROVIDER_OWNED;
    /// Whether the provider owns these resources and tenants refer to them.
    const SERVES_TENANTS: bool = false;
    /// Whether messages name the owning tenant although the provider can own such resources too.
    const IS_NAMED_WITH_TENANT: bool = false;
    /// Whether a resource can only be created and removed, never changed.
    const IS_IMMUTABLE: bool = false;
    /// Whether a resource is removed with the one it refers to (cascading delete), instead of blocking that removal.
    const CASCADES: bool = false;
    /// The maximum number of these resources in the cluster.
    const MAX: usize = usize::MAX;
    /// The name, in messages, of the value that [`Resource::claim`] returns.
    const CLAIM: &'static str = Self::NOUN;

    /// The value of the [`Resource::KEY`] field.
    fn key(&self) -> &str;

    /// Converts a key from a client to its stored form.
    fn normalize_key(written: &str) -> String {
        written.to_owned()
    }

    /// Whether only an operator can create or remove the resource with this key. Its tenant can only change it.
    fn is_operator_managed(_key: &str) -> bool {
        false
    }

    /// Whether only an operator may make this change to the stored version, apart from the fields `for_operators`.
    fn needs_operator(&self, _former: Option<&Self>) -> bool {
        false
    }

    /// Validates the resource's own fields.
    fn check(&self) -> Result<(), ValidationError>;

    /// [`Resource::check`] as `apply` runs it, for a type whose valid values depend on the state machine version.
    fn check_at(&self, _apply_version: u16) -> Result<(), ValidationError> {
        self.check()
    }

    /// Validates that the provider, or a tenant, can own this resource.
    fn check_owner(&self, _is_provider: bool) -> Result<(), ValidationError> {
        Ok(())
    }

    /// Converts a submitted resource to its stored form. A type has marks and [`Resource::prepare`] for that.
    fn complete(
        &mut self,
        former: Option<&Self>,
        domain: &str,
        edge: &dyn ResourceEnv,
    ) -> Result<(), ValidationError> {
        self.keep_omitted(former);
        self.prepare(former, domain, edge)
    }

    /// Runs once the `kept` fields are filled in. Passwords are hashed, and omitted secrets are kept or generated.
    fn prepare(
        &mut self,
        _former: Option<&Self>,
        _domain: &str,
        _edge: &dyn ResourceEnv,
    ) -> Result<(), ValidationError> {
        Ok(())
    }

    /// Copies from the stored version the fields that only the state machine maintains, whatever was submitted.
    fn keep_runtime_fields(&mut self, _former: &Self) {}

    /// The resource with the defaults that the state machine adds in this state. `None` if it adds none.
    fn with_stored_defaults(&self, _state: &State) -> Option<Self> {
        None
    }

    /// A value that must be unique among the resources of this type across all tenants, such as a DID.
    fn claim(&self) -> Option<&str> {
        None
    }

    /// The networks from which the resource calls without credentials, and which no other may share.
    fn source_networks(&self) -> &[Network] {
        &[]
    }

    /// The SHA-256 of a bearer secret by which the resource is looked up.
    fn secret_hash(&self) -> Option<[u8; 32]> {
        None
    }

    /// The features that the resource uses and that a plan can make paid.
    fn features(&self) -> Vec<&'static str> {
        Vec::new()
    }

    /// The resources that must exist for as long as this one does.
    fn refers_to(&self) -> Vec<Reference> {
        Vec::new()
    }

    /// Omits the state that people switch by hand, except where `is_given` has its field. An export and an apply file
    /// then leave that state alone, because [`Resource::keep_runtime_fields`] fills it in.
    fn omit_switched_state(&mut self, _is_given: &dyn Fn(&str) -> bool) {}

    /// Whether a shared mailbox can stand for the extension with this number in [`Resource::refers_to`].
    fn takes_mailbox(&self, _number: &str) -> bool {
        false
    }

    /// Validates the resource against the resources that it refers to, which exist, and those that refer to it.
    fn check_against_state(&self, _state: &State, _tenant: TenantId) -> Result<(), ValidationError> {
        Ok(())
    }

    /// Whether a customer ordered the resource. Pruning then keeps it, and the customer may remove it.
    fn is_ordered(&self, _state: &State, _tenant: TenantId) -> bool {
        false
    }

    /// The name of a tenant's reseller, if it has one.
    fn reseller(&self) -> Option<&str> {
        None
    }

    /// The tenant that an invoice is for, and the time of its issue.
    fn billed(&self) -> Option<(TenantId, ClusterTime)> {
        None
    }

    /// A resource that must not coexist with this one, because a dialled number would be ambiguous.
    fn conflicts_with(&self) -> Option<Reference> {
        None
    }

    /// Whether this value may only update an existing resource, and never create one.
    fn is_update_only(&self) -> bool {
        false
    }

    /// The queue that the resource belongs to, for supervisors who are restricted to certain queues.
    fn queue(&self) -> Option<&str> {
        None
    }

    /// Whether the resource concerns this extension, so that the extension's user may see it.
    fn concerns_extension(&self, _extension: &str) -> bool {
        true
    }

    /// Whether this update ends the login sessions that depend on the resource.
    fn ends_sessions(&self, _now: &Self) -> bool {
        false
    }

    /// Whether this update, or a removal (`None`), drops the registrations of the extension or of the whole tenant.
    fn ends_registrations(&self, _now: Option<&Self>) -> bool {
        false
    }
}

/// Services for preparing a resource before it is proposed. The state machine itself has no randomness, no MD5 and no
/// time zone database.
pub trait ResourceEnv {
    /// The HA1 digests of a password.
    fn digests(&self, user: &str, domain: &str, password: &str) -> Digests;

    /// Derives another secret from this one with a one-way function.
    fn derive_secret(&self, secret: &str) -> String;

    /// The current wall-clock time.
    fn now(&self) -> ClusterTime;

    /// Generates a random secret. It is empty if the system has no randomness, and no resource accepts an empty one.
    fn generate_secret(&self) -> String;

    /// Hashes a password. Returns `known` unchanged if that is already a hash of the same password.
    fn hash_password(&self, password: &str, known: &str) -> String;

    /// Whether this is a known IANA time zone.
    fn is_time_zone(&self, name: &str) -> bool;

    /// Validates a STIR/SHAKEN profile's certificates and key, and returns its certificate's expiry. An environment
    /// without cryptography takes them as they are.
    fn check_stir_certificates(&self, _profile: &StirShaken) -> Result<Option<ClusterTime>, ValidationError> {
        Ok(None)
    }

    /// Validates a push service's private key, and derives its public key. For Web Push, an empty key is generated. An
    /// environment without cryptography takes the key as it is.
    fn push_keys(&self, _kind: PushKind, private_key: &Secret) -> Result<PushKeys, String> {
        Ok((private_key.clone(), String::new()))
    }
}

/// A validation error for one field.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct ValidationError {
    pub field: &'static str,
    /// The problem, such as `is not 1 to 15 digits`.
    pub why: Reason,
}

impl ValidationError {
    pub(crate) fn new(field: &'static str, why: Reason) -> ValidationError {
        ValidationError { field, why }
    }
}

/// Validates a resource name.
pub fn check_name(field: &'static str, name: &str) -> Result<(), ValidationError> {
    let fits = |b: u8| b.is_ascii_alphanumeric() || b"._-".contains(&b);
    // `.` and `..` are special in URL paths.
    if (1..=NAME_MAX).contains(&name.len()) && name.bytes().all(fits) && name.bytes().any(|b| b != b'.') {
        return Ok(());
    }
    Err(ValidationError::new(
        field,
        reason!(BadName as bad_name(most = NAME_MAX), "is not 1 to {NAME_MAX} letters, digits, '.', '_' and '-'"),
    ))
}

/// Whether `text` is a dialable number: 1 to 20 digits with an optional leading `+`.
pub(crate) fn is_number(text: &str) -> bool {
    let digits = text.strip_prefix('+').unwrap_or(text);
    (1..=20).contains(&digits.len()) && digits.bytes().all(|b| b.is_ascii_digit())
}

/// Checks the basic syntax of an e-mail address. The mail server has the last word.
pub fn check_email(field: &'static str, address: &str) -> Result<(), ValidationError> {
    let is_plain = |text: &str| {
        !text.is_empty() && text.bytes().all(|b| b.is_ascii_graphic() && !b"<>,;:\"()".contains(&b))
    };
    let fits = |(user, host): (&str, &str)| is_plain(user) && is_plain(host) && !host.contains('@');
    if address.len() <= 254 && address.split_once('@').is_some_and(fits) {
        return Ok(());
    }
    Err(ValidationError::new(
        field,
        reason!(
            BadEmail,
            "{:?} is not an e-mail address",
            was = "{:?} is no e-mail address",
            excerpt(address)
        ),
    ))
}

/// A read-only numeric field that the API adds to a resource.
#[derive(Debug, Clone, Copy)]
pub struct StatField {
    pub name: &'static str,
    /// The field's description in the API reference.
    pub description: &'static str,
    /// Computes the value, given the tenant and the resource's key.
    pub count: fn(&State, TenantId, &str) -> u32,
}

/// A read-only status field that the API adds to a resource, or shows in place of a stored field.
#[derive(Debug, Clone, Copy)]
pub struct LiveField {
    pub name: &'static str,
    /// The field's description in the API reference.
    pub description: &'static str,
    /// Computes the value, given the tenant and the resource's key.
    pub value: fn(&State, TenantId, &str) -> serde_json::Value,
}

/// A reference to a resource of the same tenant, or to a provider resource that serves tenants.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord)]
pub struct Reference {
    pub kind: Kind,
    pub key: String,
}

impl Reference {
    /// The reference that an optional field makes.
    pub(crate) fn unless_empty(kind: Kind, key: &str) -> impl Iterator<Item = Reference> + use<> {
        (!key.is_empty()).then(|| Reference { kind, key: key.to_owned() }).into_iter()
    }
}

/// Validates an E.164 number: `+` and 1 to 15 digits.
pub fn check_e164(field: &'static str, number: &str) -> Result<(), ValidationError> {
    let digits = number.strip_prefix('+').unwrap_or_default();
    if (1..=15).contains(&digits.len()) && digits.bytes().all(|b| b.is_ascii_digit()) {
        return Ok(());
    }
    Err(ValidationError::new(field, reason!(BadNumber as not_e164, "is not E.164: '+' and 1 to 15 digits")))
}

/// Validates a list of E.164 prefixes, in which `+` stands for all numbers.
pub(crate) fn check_prefixes(prefixes: &[String]) -> Result<(), ValidationError> {
    let fits = |prefix: &String| prefix == "+" || check_e164("prefixes", prefix).is_ok();
    if prefixes.len() <= 1_000 && prefixes.iter().all(fits) {
        return Ok(());
    }
    Err(ValidationError::new(
        "prefixes",
        reason!(
            BadList as expects(example = "+44"),
            "must be at most 1000 prefixes of '+' and digits, such as {example}"
        ),
    ))
}
