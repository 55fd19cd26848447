//! People who log in.

use std::fmt;

use serde::{Deserialize, Deserializer, Serialize};
use tandem_encoding::Record;
use utoipa::ToSchema;

use crate::bounds::{NAME_MAX, SHOWN_NAME_MAX, USERS_MAX};
use crate::config::{Clear, Edge, Figure, Kind, Reference, Resource, Secret, Token, Unfit, check_email};
use crate::ids::TenantId;
use crate::tables::State;
use crate::tenants::password::weakness;

/// Somebody who logs in at the console: of a tenant, or the provider's own.
#[derive(Debug, Clone, Default, PartialEq, Eq, Record, Serialize, Deserialize, ToSchema)]
#[serde(default, deny_unknown_fields)]
pub struct User {
    /// By which he logs in, unique in the cluster.
    #[n(1)]
    #[serde(deserialize_with = "email")]
    pub email: String,
    /// Shown name.
    #[n(2)]
    pub name: String,
    /// What he may do.
    #[n(3)]
    pub role: UserRole,
    /// His own extension: its phone is in his browser.
    #[n(4)]
    #[serde(skip_serializing_if = "Option::is_none")]
    pub extension: Option<String>,
    /// Of the provider's people: the tenant that a reseller is, or where an operator has his extension.
    #[n(5)]
    #[serde(skip_serializing_if = "Option::is_none")]
    pub tenant: Option<String>,
    /// What his password is checked against (Argon2id, as a PHC string); it may be given in its place.
    #[n(6)]
    #[serde(skip_serializing_if = "Secret::is_none")]
    #[schema(write_only)]
    pub password_hash: Secret,
    /// By which he logs in. Without one he needs a link.
    #[n(7)]
    #[serde(skip_serializing_if = "Clear::is_none")]
    #[schema(write_only)]
    pub password: Clear,
    /// The secret of his second factor (RFC 6238), in base 32.
    #[n(8)]
    #[serde(skip_serializing_if = "Secret::is_none")]
    #[schema(write_only)]
    pub totp: Secret,
    /// Which of its codes was used last, counted in half minutes since 1970: none counts twice.
    #[n(9)]
    #[serde(skip)]
    pub totp_used: u64,
    /// The queues that a supervisor sees, with their agents; left out, all.
    #[n(10, since = 2)]
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub queues: Vec<String>,
}

/// What somebody may do, the least first.
#[derive(
    Debug, Clone, Copy, Default, PartialEq, Eq, PartialOrd, Ord, Record, Serialize, Deserialize, ToSchema,
)]
#[serde(rename_all = "snake_case")]
pub enum UserRole {
    /// Has a phone, and sees what is his own.
    #[default]
    #[n(1)]
    User,
    /// Sees his tenant at work, and hangs up.
    #[n(2)]
    Supervisor,
    /// Changes his tenant, but for what it pays and how much it may have.
    #[n(3)]
    TenantAdmin,
    /// The same for each tenant that he sells to, and its account.
    #[n(4)]
    Reseller,
    /// Everything.
    #[n(5)]
    Operator,
}

impl UserRole {
    /// Whether he is one of the provider's people.
    pub fn is_of_provider(self) -> bool {
        self >= UserRole::Reseller
    }
}

impl fmt::Display for UserRole {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(match self {
            UserRole::User => "user",
            UserRole::Supervisor => "supervisor",
            UserRole::TenantAdmin => "tenant_admin",
            UserRole::Reseller => "reseller",
            UserRole::Operator => "operator",
        })
    }
}

impl Resource for User {
    const NOUN: &'static str = "user";
    const KEY: &'static str = "email";
    const SECRETS: &'static [&'static str] = &["password", "password_hash", "totp"];
    const FIGURES: &'static [Figure] = &[
        Figure {
            name: "sessions",
            what: "How many browsers he is logged in with.",
            count: |state, owner, email| {
                let own = state.all_of::<Token>(owner).filter(|token| token.user == email && !token.once);
                u32::try_from(own.filter(|token| token.is_good(state.time)).count()).unwrap_or(u32::MAX)
            },
        },
        Figure {
            name: "second_factors",
            what: "1 when he needs a code beside his password.",
            count: |state, owner, email| {
                state.find::<User>(owner, email).is_some_and(|user| !user.totp.is_none()).into()
            },
        },
    ];
    const IS_OF_PROVIDER: bool = true;
    const IS_OF_TENANTS: bool = true;
    const MAX: usize = USERS_MAX;

    fn key(&self) -> &str {
        &self.email
    }

    fn plain_key(written: &str) -> String {
        written.to_lowercase()
    }

    fn check(&self) -> Result<(), Unfit> {
        check_email("email", &self.email)?;
        if self.email.len() > NAME_MAX {
            return Err(Unfit::new("email", format!("is longer than {NAME_MAX} bytes")));
        }
        if self.name.len() > SHOWN_NAME_MAX || self.name.chars().any(char::is_control) {
            let why = format!("is longer than {SHOWN_NAME_MAX} bytes, or has a control character");
            return Err(Unfit::new("name", why));
        }
        if !(self.password_hash.is_none() || is_password_hash(&self.password_hash.0)) {
            let why = "is no PHC string of Argon2id with 19 to 64 MiB, 1 to 4 passes and 1 to 4 lanes";
            return Err(Unfit::new("password_hash", why));
        }
        let is_base32 = |text: &str| text.bytes().all(|b| matches!(b, b'A'..=b'Z' | b'2'..=b'7'));
        if !(self.totp.is_none() || (16..=128).contains(&self.totp.0.len()) && is_base32(&self.totp.0)) {
            return Err(Unfit::new("totp", "is not 16 to 128 characters of base 32"));
        }
        if !self.queues.is_empty() && self.role != UserRole::Supervisor {
            return Err(Unfit::new("queues", "are for supervisors"));
        }
        match (self.role, &self.tenant) {
            (UserRole::Reseller, None) => {
                Err(Unfit::new("tenant", "is missing: which one is this reseller?"))
            }
            (UserRole::Operator, None) if self.extension.is_some() => {
                Err(Unfit::new("tenant", "is missing: whose is this extension?"))
            }
            (role, Some(_)) if !role.is_of_provider() => {
                Err(Unfit::new("tenant", "is for resellers and operators: others stand in theirs"))
            }
            _ => Ok(()),
        }
    }

    fn check_owner(&self, is_provider: bool) -> Result<(), Unfit> {
        match (is_provider, self.role.is_of_provider()) {
            (true, false) => Err(Unfit::new("role", format!("{} stands in a tenant", self.role))),
            (false, true) => Err(Unfit::new("role", format!("{} stands beside the tenants", self.role))),
            _ => Ok(()),
        }
    }

    fn complete(&mut self, former: Option<&User>, _domain: &str, edge: &dyn Edge) -> Result<(), Unfit> {
        let known = former.map(|former| former.password_hash.clone()).unwrap_or_default();
        if let Some(password) = self.password.0.take() {
            if let Some(why) = weakness(&password, self.extension.as_deref().unwrap_or_default()) {
                return Err(Unfit::new("password", why));
            }
            if is_of_address(&password, &self.email) {
                return Err(Unfit::new("password", "is the address, or a part of it"));
            }
            self.password_hash = Secret(edge.hashed(&password, &known.0));
        } else if self.password_hash.is_none() {
            self.password_hash = known;
        }
        if let Some(former) = former.filter(|former| self.totp.is_none() || self.totp == former.totp) {
            (self.totp, self.totp_used) = (former.totp.clone(), former.totp_used);
        }
        Ok(())
    }

    fn conceal(&mut self) {
        self.totp = Secret::default();
    }

    fn claim(&self) -> Option<&str> {
        Some(&self.email)
    }

    fn refers_to(&self) -> Vec<Reference> {
        let own = self.extension.iter().filter(|_| self.tenant.is_none());
        let own = own.map(|key| Reference { kind: Kind::Extension, key: key.clone() });
        own.chain(self.queues.iter().map(|key| Reference { kind: Kind::Queue, key: key.clone() })).collect()
    }

    fn goes_with(&self, state: &State, _: TenantId) -> Result<(), Unfit> {
        let Some(name) = &self.tenant else { return Ok(()) };
        let Some((tenant, _)) = state.tenant_by_name(name) else {
            return Err(Unfit::new("tenant", format!("{name:?} is not there")));
        };
        match self.extension.as_deref().filter(|number| state.extension(tenant, number).is_none()) {
            Some(number) => Err(Unfit::new("extension", format!("{number} is not there"))),
            None => Ok(()),
        }
    }

    /// Who got another password or phone logs in anew.
    fn ends_sessions(&self, now: &User) -> bool {
        (&self.password_hash, &self.extension) != (&now.password_hash, &now.extension)
    }
}

/// Whether this is a hash that nodes may be asked to compare a password with: checking one takes what it says, and anybody can have it checked.
pub fn is_password_hash(text: &str) -> bool {
    let mut parts = text.split('$');
    let head = [parts.next(), parts.next(), parts.next()];
    let Some(costs) = parts.next().filter(|_| head == [Some(""), Some("argon2id"), Some("v=19")]) else {
        return false;
    };
    let cost = |name: &str| {
        let mut values = costs.split(',').filter_map(|cost| cost.strip_prefix(name)?.strip_prefix('='));
        values.next().and_then(|value| value.parse::<u32>().ok()).unwrap_or_default()
    };
    let is_fit = (19_456..=65_536).contains(&cost("m"))
        && (1..=4).contains(&cost("t"))
        && (1..=4).contains(&cost("p"));
    let is_whole = parts.clone().count() == 2 && parts.all(|part| (8..=86).contains(&part.len()));
    is_fit && is_whole && costs.split(',').count() == 3
}

/// `ann@acme.example`, `acme.example`, `ann2026!`: what somebody guesses who knows the address.
fn is_of_address(password: &str, address: &str) -> bool {
    let plain = |text: &str| text.to_lowercase().chars().filter(|c| c.is_alphabetic()).collect::<String>();
    let (user, host) = address.split_once('@').unwrap_or_default();
    let password = plain(password);
    [address, user, host, host.split('.').next().unwrap_or_default()].map(plain).contains(&password)
}

impl State {
    /// Where the phone of a session is: one of the provider's people says whose it is.
    pub fn home_of(&self, owner: TenantId, session: &Token) -> Option<TenantId> {
        if owner != TenantId::PROVIDER {
            return Some(owner);
        }
        let user = self.find::<User>(owner, &session.user)?;
        Some(self.tenant_by_name(user.tenant.as_deref()?)?.0)
    }
}

fn email<'de, D: Deserializer<'de>>(deserializer: D) -> Result<String, D::Error> {
    String::deserialize(deserializer).map(|given| given.to_lowercase())
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::fixture::Told;

    fn ann() -> User {
        let given = r#"{"email": "Ann@acme.example", "role": "supervisor", "password": "a-long-one-please"}"#;
        let mut ann: User = serde_json::from_str(given).unwrap();
        ann.complete(None, "acme.example", &Told).unwrap();
        ann
    }

    #[test]
    fn a_password_is_kept_as_its_hash_and_stays_when_it_is_left_out() {
        let first = ann();
        assert_eq!((first.check(), first.key()), (Ok(()), "ann@acme.example"));
        assert_eq!(
            (first.password_hash.0.as_str(), first.password.is_none()),
            ("$argon2id$v=19$m=19456,t=2,p=1$a-long-one-please$of-the-tests", true)
        );
        let mut renamed = User { name: "Ann".into(), password_hash: Secret::default(), ..first.clone() };
        renamed.complete(Some(&first), "acme.example", &Told).unwrap();
        assert!(!first.ends_sessions(&renamed));
        let mut changed = User { password: Clear(Some("another-long-one".into())), ..first.clone() };
        changed.complete(Some(&first), "acme.example", &Told).unwrap();
        assert!(first.ends_sessions(&changed));
        for weak in ["password12", "ann@acme.example", "Acme.Example1!", "Summer2026!"] {
            let mut weak = User { password: Clear(Some(weak.into())), ..first.clone() };
            assert_eq!(
                weak.complete(None, "", &Told).map_err(|unfit| unfit.field),
                Err("password"),
                "{weak:?}"
            );
        }
    }

    #[test]
    fn odd_values_are_refused_by_the_name_of_their_field() {
        type Edit = (&'static str, fn(&mut User));
        let edits: [Edit; 7] = [
            ("email", |u| u.email = "ann".into()),
            ("email", |u| u.email = format!("{}@a", "a".repeat(80))),
            ("name", |u| u.name = "a\r\nb".into()),
            ("password_hash", |u| u.password_hash = Secret("plain".into())),
            ("totp", |u| u.totp = Secret("0189".into())),
            ("tenant", |u| u.tenant = Some("acme".into())),
            ("tenant", |u| u.role = UserRole::Reseller),
        ];
        for (field, edit) in edits {
            let mut odd = ann();
            edit(&mut odd);
            assert_eq!(odd.check().map_err(|unfit| unfit.field), Err(field));
        }
    }

    #[test]
    fn a_hash_that_costs_too_much_or_too_little_is_none() {
        let of =
            |costs: &str| is_password_hash(&format!("$argon2id$v=19${costs}$c2FsdHNhbHQ$aGFzaGhhc2hoYXNo"));
        assert!(of("m=19456,t=2,p=1") && of("m=65536,t=4,p=4"));
        for odd in [
            "m=4294967295,t=1,p=1",
            "m=65536,t=20,p=1",
            "m=8,t=1,p=1",
            "m=19456,t=2",
            "m=19456,t=2,p=1,m=9",
            "",
        ] {
            assert!(!of(odd), "{odd}");
        }
        assert!(
            !is_password_hash("$argon2id$v=19$m=19456,t=2,p=1")
                && !is_password_hash("$argon2i$v=19$m=19456,t=2,p=1$a$b")
        );
    }

    #[test]
    fn each_role_has_its_place() {
        let of = |role, is_provider| User { role, ..User::default() }.check_owner(is_provider).is_ok();
        assert!(
            of(UserRole::User, false) && of(UserRole::TenantAdmin, false) && of(UserRole::Operator, true)
        );
        assert!(!of(UserRole::Reseller, false) && !of(UserRole::Supervisor, true));
    }
}
