//! The SIP dialect of a carrier: number formats, and the headers that carry the numbers.

use serde::{Deserialize, Serialize};
use tandem_callflow::reason;
use tandem_encoding::Record;
use utoipa::ToSchema;

use super::{Trunk, ValidationError};

/// A set of defaults for a common style of carrier. A field that the trunk sets itself overrides the preset.
///
/// - `e164`: all numbers have a `+`, and the caller ID is in `From` and `P-Asserted-Identity`.
/// - `digits`: all numbers have a country code but no `+`, in both directions.
/// - `international`: all numbers start with the international prefix of the trunk's `country`, or with `00`.
/// - `national`: numbers are written as they are dialled in the trunk's `country`.
/// - `account_pai`: `From` has the account's user name, and `P-Asserted-Identity` has the caller ID.
/// - `account_ppi`: `From` has the account's user name, and `P-Preferred-Identity` has the caller ID.
/// - `uk`: `From` has the presentation number and `P-Asserted-Identity` the network number, in both directions. It sets
///   `caller_in: from`, `asserts: own` and `user_phone`.
/// - `single_pbx`: the carrier expects one PBX. It sets `asserts: own`, `user_phone` and, if the trunk registers,
///   `source: registered`.
/// - `teams`: Microsoft Teams Direct Routing. It sets the proxies, source addresses, SRTP and pings, and needs `teams`.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Record, Serialize, Deserialize, ToSchema)]
#[serde(rename_all = "snake_case")]
pub enum TrunkPreset {
    #[n(1)]
    E164,
    #[n(2)]
    Digits,
    #[n(3)]
    International,
    #[n(4)]
    National,
    #[n(5)]
    AccountPai,
    #[n(6)]
    AccountPpi,
    #[n(7, since = 4)]
    Teams,
    #[n(8, since = 7)]
    Uk,
    #[n(9, since = 7)]
    SinglePbx,
}

/// How a carrier writes a number. The examples are for +442079460000 on a trunk with `country: "44"`.
///
/// - `e164`: `+442079460000`.
/// - `digits`: `442079460000`.
/// - `international`: `00442079460000`, with the international prefix of the trunk's country, or `00` without one.
/// - `national`: `02079460000`. A foreign number is written as for `international`.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Record, Serialize, Deserialize, ToSchema)]
#[serde(rename_all = "snake_case")]
pub enum NumberFormat {
    #[default]
    #[n(1)]
    E164,
    #[n(2)]
    Digits,
    #[n(3)]
    International,
    #[n(4)]
    National,
}

/// The part of an inbound INVITE that has the dialled number.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Record, Serialize, Deserialize, ToSchema)]
#[serde(rename_all = "snake_case")]
pub enum DialledIn {
    #[n(1)]
    RequestUri,
    #[n(2)]
    To,
    #[n(3)]
    PCalledPartyId,
}

/// The user part of `From` in an outbound call: the `caller_id`, or the `username` of the trunk's `auth`.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Record, Serialize, Deserialize, ToSchema)]
#[serde(rename_all = "snake_case")]
pub enum FromUser {
    #[default]
    #[n(1)]
    CallerId,
    #[n(2)]
    Username,
}

/// The header that gives a carrier the caller ID (RFC 3325): `pai` is `P-Asserted-Identity`, and `ppi` is
/// `P-Preferred-Identity`. With `none`, a carrier cannot tell who makes a call with a withheld number.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Record, Serialize, Deserialize, ToSchema)]
#[serde(rename_all = "snake_case")]
pub enum IdentityHeader {
    #[default]
    #[n(1)]
    Pai,
    #[n(2)]
    Ppi,
    #[n(3)]
    Both,
    #[n(4)]
    None,
}

/// The header of an inbound call with the number to present. `pai` is `P-Asserted-Identity`, or `From` without one.
/// With `from`, no tenant sees the network number in `P-Asserted-Identity`.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Record, Serialize, Deserialize, ToSchema)]
#[serde(rename_all = "snake_case")]
pub enum CallerIn {
    #[default]
    #[n(1)]
    Pai,
    #[n(2)]
    From,
}

/// The number in the identity header of an outbound call. `own` is the caller ID if it is a DID of the tenant, and
/// otherwise the tenant's main number.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Record, Serialize, Deserialize, ToSchema)]
#[serde(rename_all = "snake_case")]
pub enum Asserts {
    #[default]
    #[n(1)]
    Presented,
    #[n(2)]
    Own,
}

/// A trunk's dialect, with its preset applied.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub struct Dialect {
    /// `None` leaves the format to `number_prefix`.
    pub called: Option<NumberFormat>,
    pub caller: NumberFormat,
    /// `None` infers the format of each number.
    pub inbound: Option<NumberFormat>,
    pub from_user: FromUser,
    pub identity_header: IdentityHeader,
    pub caller_in: CallerIn,
    pub asserts: Asserts,
    pub user_phone: bool,
}

impl TrunkPreset {
    fn dialect(self) -> Dialect {
        let usual = Dialect::default();
        let all = |format| Dialect { called: Some(format), caller: format, inbound: Some(format), ..usual };
        let account = |identity_header| Dialect { from_user: FromUser::Username, identity_header, ..usual };
        let strict = Dialect { asserts: Asserts::Own, user_phone: true, ..usual };
        match self {
            TrunkPreset::E164 | TrunkPreset::Teams => usual,
            TrunkPreset::Digits => all(NumberFormat::Digits),
            TrunkPreset::International => all(NumberFormat::International),
            TrunkPreset::National => all(NumberFormat::National),
            TrunkPreset::AccountPai => account(IdentityHeader::Pai),
            TrunkPreset::AccountPpi => account(IdentityHeader::Ppi),
            TrunkPreset::Uk => Dialect { caller_in: CallerIn::From, ..strict },
            TrunkPreset::SinglePbx => strict,
        }
    }
}

impl Trunk {
    pub fn dialect(&self) -> Dialect {
        let preset = self.preset.map(TrunkPreset::dialect).unwrap_or_default();
        Dialect {
            called: self.called_format.or(preset.called),
            caller: self.caller_format.unwrap_or(preset.caller),
            inbound: self.inbound_format.or(preset.inbound),
            from_user: self.from_user.unwrap_or(preset.from_user),
            identity_header: self.identity_header.unwrap_or(preset.identity_header),
            caller_in: self.caller_in.unwrap_or(preset.caller_in),
            asserts: self.asserts.unwrap_or(preset.asserts),
            user_phone: self.user_phone.unwrap_or(preset.user_phone),
        }
    }

    /// Stores no setting that only repeats the preset.
    pub(super) fn drop_presets_dialect(&mut self) {
        let preset = self.preset.map(TrunkPreset::dialect).unwrap_or_default();
        self.caller_in.take_if(|own| *own == preset.caller_in);
        self.asserts.take_if(|own| *own == preset.asserts);
        self.user_phone.take_if(|own| *own == preset.user_phone);
    }

    pub(super) fn check_dialect(&self) -> Result<(), ValidationError> {
        let Dialect { called, caller, inbound, from_user, .. } = self.dialect();
        if self.country.is_empty() && [called, Some(caller), inbound].contains(&Some(NumberFormat::National))
        {
            return Err(ValidationError::new(
                "country",
                reason!(Required as required, "is required for numbers in national format"),
            ));
        }
        if from_user == FromUser::Username && self.auth.is_none() {
            return Err(ValidationError::new(
                "auth",
                reason!(Required as required, "is required to put the user name in From"),
            ));
        }
        let is_host = |byte: u8| byte.is_ascii_alphanumeric() || b"-.".contains(&byte);
        for (field, host) in
            [("domain", self.domain.as_str()), ("from_domain", self.from_domain.as_deref().unwrap_or(""))]
        {
            if host.len() > 253 || !host.bytes().all(is_host) {
                return Err(ValidationError::new(
                    field,
                    reason!(
                        BadHost as expects(example = "example.com"),
                        "must be a host name without a port, such as {example}"
                    ),
                ));
            }
        }
        Ok(())
    }
}
