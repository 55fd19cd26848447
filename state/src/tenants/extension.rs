//! Extensions.

use std::collections::BTreeMap;
use std::fmt;

use serde::{Deserialize, Serialize};
use serde_json::{Value, json};
use tandem_encoding::{Reader, Record, Shape, Unreadable, Writer};
use utoipa::ToSchema;

use crate::bounds::SHOWN_NAME_MAX;
use crate::config::{
    Calendar, Edge, Figure, Forward, Kind, Live, NumberTarget, Pbx, Recorded, Reference, Resource, Secret,
    Unfit, check_email, check_name, e164, is_number,
};
use crate::ids::{ClusterTime, TenantId};
use crate::numbers::class::NumberClass;
use crate::tables::State;
use crate::tenants::password::weakness;

/// A user's number inside a tenant. A new one needs `password` or `password_digest`.
#[derive(Debug, Clone, PartialEq, Eq, Default, Record, Serialize, Deserialize, ToSchema)]
#[serde(default, deny_unknown_fields)]
pub struct Extension {
    /// Digits, 1 to 15.
    #[n(1)]
    pub number: String,
    /// Shown name.
    #[n(2)]
    pub name: String,
    /// What the password is checked against; it may be given in its place.
    #[n(3)]
    #[serde(rename = "password_digest", skip_serializing_if = "Digests::is_none")]
    #[schema(write_only)]
    pub secret: Digests,
    /// E.164 shown outside, empty when none.
    #[n(4)]
    pub caller_id: String,
    /// What a phone proves that it knows. Left out, a known extension keeps its own.
    #[n(5)]
    #[serde(skip_serializing_if = "Clear::is_none")]
    #[schema(write_only)]
    pub password: Clear,
    /// `md5` for phones that fail when they are offered SHA-256 too.
    #[n(6)]
    pub auth: Option<Auth>,
    /// Calls that it makes at once at most; 10 when left out.
    #[n(7, since = 2)]
    pub calls: Option<u32>,
    /// Messages in its voicemail are sent there too.
    #[n(8)]
    pub email: String,
    /// Who is in the same group can take its calls while they ring, by `*8`.
    #[n(9)]
    pub group: String,
    /// It is a telephone system of the customer's, and not a phone.
    #[n(10, since = 2)]
    #[serde(skip_serializing_if = "Option::is_none")]
    pub pbx: Option<Box<Pbx>>,
    /// Its phones are called with encrypted sound (SRTP with keys by SDES). Who calls with it is always answered so.
    #[n(11, since = 2)]
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub srtp: bool,
    /// Nobody rings it.
    #[n(12, since = 2)]
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub do_not_disturb: bool,
    /// Where its calls go instead.
    #[n(13, since = 2)]
    #[serde(skip_serializing_if = "Option::is_none")]
    pub forward: Option<Box<Forward>>,
    /// Which of its calls are recorded, where its tenant may record any; `on_demand` when left out.
    #[n(14, since = 2)]
    #[serde(skip_serializing_if = "Option::is_none")]
    pub record: Option<Recorded>,
    /// Numbers that don't reach it; `anonymous` stands for all who show none.
    #[n(15, since = 2)]
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub refuses: Vec<String>,
    /// Whoever calls while it talks finds it busy.
    #[n(16, since = 2)]
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub one_call: bool,
    /// Kinds of numbers outside that it may call, of those that its tenant may: all of them when left out. Calls for help always pass.
    #[n(17, since = 2)]
    #[serde(skip_serializing_if = "Option::is_none")]
    pub allow: Option<Vec<NumberClass>>,
    /// Its own short codes: it dials `*7` and one or two digits for the number that stands here by those.
    #[n(18, since = 2)]
    #[serde(skip_serializing_if = "BTreeMap::is_empty")]
    pub speed_dials: BTreeMap<String, String>,
    /// 4 to 12 digits that its user types at phones: where he sits down at another one, and where `asks_pin` wants them. Left out, a known
    /// extension keeps its own; an empty text takes it away.
    #[n(19, since = 2)]
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(write_only, value_type = Option<String>)]
    pub pin: Option<Secret>,
    /// Whoever calls outside from its phones types the PIN first. Calls for help always pass.
    #[n(20, since = 2)]
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub asks_pin: bool,
    /// Who sits at its phones: he calls from there by his own number, and his calls ring there too.
    #[n(21, since = 2)]
    #[serde(skip_serializing_if = "String::is_empty")]
    pub guest: String,
    /// While it says that he is busy, nobody rings him.
    #[n(22, since = 2)]
    #[serde(skip_serializing_if = "Option::is_none")]
    pub calendar: Option<Box<Calendar>>,
    /// So long he is, by that.
    #[n(23, since = 2)]
    #[serde(skip)]
    pub busy_until: ClusterTime,
    /// Its own calls that wanted its PIN, and had none that was right.
    #[n(24, since = 2)]
    #[serde(skip)]
    pub guesses: crate::tenants::Guesses,
    /// The same of calls from other phones. Those can't lock its own.
    #[n(25, since = 2)]
    #[serde(skip)]
    pub guesses_elsewhere: crate::tenants::Guesses,
}

/// In [`Extension::refuses`]: whoever shows no number.
pub const ANONYMOUS: &str = "anonymous";

/// Numbers that one extension refuses at most.
const REFUSED_MAX: usize = 200;

impl Extension {
    /// Whether nobody is to ring it now; of those whom it would refuse for its calendar alone some may.
    pub fn is_quiet(&self, now: ClusterTime, from: &str) -> bool {
        let is_let_through = |calendar: &Calendar| calendar.except.iter().any(|number| number == from);
        let is_busy = || self.busy_until > now && !self.calendar.as_deref().is_none_or(is_let_through);
        self.do_not_disturb || is_busy()
    }

    /// What is typed at phones; empty: nothing is known.
    pub fn pin(&self) -> &str {
        self.pin.as_ref().map(|pin| pin.0.as_str()).unwrap_or_default()
    }

    /// Whether a caller of this number does not reach it.
    pub fn refuses(&self, from: &str) -> bool {
        // Some write `unavailable`, or `restricted`.
        let from = if from.bytes().any(|byte| byte.is_ascii_digit()) { from } else { ANONYMOUS };
        self.refuses.iter().any(|refused| refused == from)
    }
}

/// How phones prove that they know a password.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Record, Serialize, Deserialize, ToSchema)]
#[serde(rename_all = "lowercase")]
pub enum Auth {
    /// MD5 alone (RFC 3261).
    #[n(1)]
    Md5,
}

/// HA1 digests over `number:domain:password`, lower-case hexadecimal (RFC 8760).
#[derive(Clone, PartialEq, Eq, Default, Record, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct Digests {
    /// MD5, for old phones.
    #[n(1)]
    #[serde(default)]
    pub md5: String,
    /// SHA-256.
    #[n(2)]
    #[serde(default)]
    pub sha256: String,
}

/// A secret as its owner wrote it. It is neither stored nor printed: who takes it in makes digests of it.
#[derive(Clone, PartialEq, Eq, Default, Serialize, Deserialize, ToSchema)]
#[serde(transparent)]
pub struct Clear(pub Option<String>);

impl Resource for Extension {
    const NOUN: &'static str = "extension";
    const KEY: &'static str = "number";
    const SECRETS: &'static [&'static str] = &["password", "password_digest", "pin"];
    const PRIVATE: &'static [&'static str] = &["forward", "refuses", "speed_dials", "calendar"];
    const FIGURES: &'static [Figure] = &[Figure {
        name: "registrations",
        what: "How many phones are registered for it.",
        count: |state, tenant, number| {
            u32::try_from(state.bindings_of(tenant, number).count()).unwrap_or(u32::MAX)
        },
    }];
    const LIVE: &'static [Live] = &[Live {
        name: "busy_until",
        what: "until when its calendar says that its user is busy",
        value: busy_until,
    }];
    const HAS_CALLS: bool = true;
    const CLAIM: &'static str = "address";

    fn key(&self) -> &str {
        &self.number
    }

    fn check(&self) -> Result<(), Unfit> {
        if !(1..=15).contains(&self.number.len()) || !self.number.bytes().all(|b| b.is_ascii_digit()) {
            return Err(Unfit::new("number", "is not 1 to 15 digits"));
        }
        if self.name.len() > SHOWN_NAME_MAX {
            return Err(Unfit::new("name", format!("is longer than {SHOWN_NAME_MAX} bytes")));
        }
        if self.name.chars().any(char::is_control) {
            return Err(Unfit::new("name", "has a control character"));
        }
        if !self.caller_id.is_empty() {
            e164("caller_id", &self.caller_id)?;
        }
        let is_caller = |text: &String| text == ANONYMOUS || is_number(text);
        if self.refuses.len() > REFUSED_MAX || !self.refuses.iter().all(is_caller) {
            return Err(Unfit::new(
                "refuses",
                format!("is no list of up to {REFUSED_MAX} numbers, or `anonymous`"),
            ));
        }
        let is_key = |key: &str| (1..=2).contains(&key.len()) && key.bytes().all(|b| b.is_ascii_digit());
        if !self.speed_dials.iter().all(|(key, number)| is_key(key) && is_number(number)) {
            return Err(Unfit::new("speed_dials", "has something else than numbers by one or two digits"));
        }
        if !self.email.is_empty() {
            check_email("email", &self.email)?;
        }
        if !self.group.is_empty() {
            check_name("group", &self.group)?;
        }
        let pin = self.pin();
        let is_pin = (4..=12).contains(&pin.len()) && pin.bytes().all(|b| b.is_ascii_digit());
        if !pin.is_empty() && !is_pin {
            return Err(Unfit::new("pin", "is not 4 to 12 digits"));
        }
        if self.asks_pin && pin.is_empty() {
            return Err(Unfit::new("asks_pin", "wants a `pin`"));
        }
        self.calendar.as_deref().map_or(Ok(()), Calendar::check)?;
        self.pbx.as_deref().map_or(Ok(()), Pbx::check)?;
        self.forward.as_deref().map_or(Ok(()), |forward| forward.check(&self.number))?;
        if self.secret.is_none() {
            return Err(Unfit::new("password", "is missing"));
        }
        for (name, digest, digits) in [("md5", &self.secret.md5, 32), ("sha256", &self.secret.sha256, 64)] {
            let is_hex = digest.bytes().all(|b| matches!(b, b'0'..=b'9' | b'a'..=b'f'));
            if !(digest.is_empty() || is_hex && digest.len() == digits) {
                let why = format!("{name} is not {digits} lower-case hex digits");
                return Err(Unfit::new("password_digest", why));
            }
        }
        Ok(())
    }

    fn complete(&mut self, former: Option<&Extension>, domain: &str, edge: &dyn Edge) -> Result<(), Unfit> {
        if let Some(pbx) = &mut self.pbx {
            pbx.address = pbx.listens_at().map_or_else(|| pbx.address.clone(), |address| address.to_string());
        }
        if let Some(calendar) = &mut self.calendar {
            let former = former.and_then(|former| former.calendar.as_deref());
            calendar.complete(former);
        }
        if let Some(former) = former {
            self.pin = self.pin.take().or_else(|| former.pin.clone());
            let url = |one: &Extension| one.calendar.as_deref().map(|calendar| calendar.url.clone());
            let is_same = url(self).is_none_or(|now| url(former) == Some(now));
            self.busy_until = if is_same { former.busy_until } else { ClusterTime(0) };
        }
        if let Some(password) = self.password.0.take() {
            if let Some(why) = weakness(&password, &self.number) {
                return Err(Unfit::new("password", why));
            }
            self.secret = edge.digests(&self.number, domain, &password);
        } else if let Some(former) = former.filter(|_| self.secret.is_none()) {
            self.secret = former.secret.clone();
        }
        Ok(())
    }

    fn conceal(&mut self) {
        if let Some(auth) = self.calendar.as_mut().and_then(|calendar| calendar.auth.as_mut()) {
            auth.password = Default::default();
        }
        self.pin = None;
    }

    fn keeps(&mut self, former: &Extension) {
        // Who has forgotten it gets another one.
        if self.pin == former.pin {
            (self.guesses, self.guesses_elsewhere) = (former.guesses, former.guesses_elsewhere);
        }
    }

    fn refers_to(&self) -> Vec<Reference> {
        let guest = Some(&self.guest).filter(|guest| !guest.is_empty());
        guest.map(|key| Reference { kind: Kind::Extension, key: key.clone() }).into_iter().collect()
    }

    fn claim(&self) -> Option<&str> {
        self.pbx.as_deref().map(|pbx| pbx.address.as_str()).filter(|address| !address.is_empty())
    }

    /// Whose calls need no password, and how many there may be, is the provider's to say.
    fn is_for_operator(&self, former: Option<&Extension>) -> bool {
        self.pbx.as_ref() != former.and_then(|former| former.pbx.as_ref())
    }

    fn goes_with(&self, state: &State, _: TenantId) -> Result<(), Unfit> {
        let other = self.pbx.as_deref().and_then(|pbx| state.outside_number(&pbx.when_down));
        match other.map(|(_, number)| &number.to) {
            Some(NumberTarget::Extension(own)) if *own == self.number => {
                Err(Unfit::new("pbx", "has a `when_down` that leads to it"))
            }
            _ => Ok(()),
        }
    }

    fn excludes(&self) -> Option<Reference> {
        Some(Reference { kind: Kind::Number, key: self.number.clone() })
    }

    fn ends_registrations(&self, now: Option<&Extension>) -> bool {
        now.is_none_or(|now| now.secret != self.secret)
    }
}

fn busy_until(state: &State, tenant: TenantId, number: &str) -> Value {
    let own = state.extension(tenant, number).filter(|own| own.calendar.is_some());
    let until = own.map(|own| own.busy_until).filter(|until| *until > state.time);
    json!(until.map(ClusterTime::rfc3339))
}

impl Digests {
    /// Whether there are none.
    pub fn is_none(&self) -> bool {
        self.md5.is_empty() && self.sha256.is_empty()
    }
}

impl Clear {
    /// Whether nothing was given.
    pub fn is_none(&self) -> bool {
        self.0.is_none()
    }
}

impl fmt::Debug for Digests {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("***")
    }
}

impl fmt::Debug for Clear {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("***")
    }
}

/// It is always written as if nothing was given.
impl Record for Clear {
    const SHAPE: Shape = Shape::Bytes;

    fn put(&self, to: &mut Writer) {
        String::new().put(to);
    }

    fn take(from: &mut Reader<'_>) -> Result<Self, Unreadable> {
        match String::take(from)?.is_empty() {
            true => Ok(Clear::default()),
            false => Err(Unreadable::Malformed("a secret is in clear")),
        }
    }

    fn absent() -> Option<Self> {
        Some(Clear::default())
    }

    fn is_absent(&self) -> bool {
        true
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::fixture::{Told, extension};

    #[test]
    fn odd_values_are_refused_by_the_name_of_their_field() {
        assert_eq!(extension("101").check(), Ok(()));
        type Edit = (&'static str, fn(&mut Extension));
        let edits: [Edit; 14] = [
            ("number", |e| e.number.clear()),
            ("number", |e| e.number = "10a".into()),
            ("number", |e| e.number = "1".repeat(16)),
            ("caller_id", |e| e.caller_id = "0207".into()),
            ("speed_dials", |e| e.speed_dials = [("123".into(), "102".into())].into()),
            ("speed_dials", |e| e.speed_dials = [("1".into(), "*97".into())].into()),
            ("email", |e| e.email = "ann".into()),
            ("email", |e| e.email = "a@b@c".into()),
            ("group", |e| e.group = "my team".into()),
            ("password", |e| e.secret = Digests::default()),
            ("password_digest", |e| e.secret.md5 = "A".repeat(32)),
            ("password_digest", |e| e.secret.sha256 = "a".repeat(63)),
            ("name", |e| e.name = "a\r\nb".into()),
            ("name", |e| e.name = "a".repeat(1000)),
        ];
        for (field, edit) in edits {
            let mut odd = extension("101");
            edit(&mut odd);
            assert_eq!(odd.check().map_err(|unfit| unfit.field), Err(field));
        }
    }

    #[test]
    fn a_password_becomes_digests_and_is_neither_stored_nor_printed() {
        let mut given: Extension =
            serde_json::from_str(r#"{"number": "101", "password": "hush-hush-hush"}"#).unwrap();
        assert!(!format!("{given:?}").contains("hush-"));
        let stored = tandem_encoding::encode(&given);
        assert!(!String::from_utf8_lossy(&stored).contains("hush-"));
        assert!(serde_json::to_string(&given).unwrap().contains("hush-"), "who sends the file sends it");
        given.complete(None, "acme.example", &Told).unwrap();
        assert_eq!(
            (given.secret.md5.as_str(), given.password.is_none()),
            ("101:acme.example:hush-hush-hush", true)
        );
        let mut odd = Extension { password: Clear(Some("101".into())), ..extension("101") };
        let refused = odd.complete(Some(&given), "acme.example", &Told);
        assert_eq!(refused.map_err(|unfit| unfit.field), Err("password"));
    }
}
