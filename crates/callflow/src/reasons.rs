//! Why a value is refused. The replicated state depends on this crate, and uses the same types for its own checks.

use std::fmt;
use std::ops::Deref;

use serde::{Deserialize, Serialize};
use tandem_encoding::{DecodeError, Reader, Record, Shape, Writer};

use crate::{Message, Param};

macro_rules! codes {
    ($($code:ident: $meaning:literal,)*) => {
        /// The stable code of a [`Reason`], for programs. A released code is never renamed.
        #[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
        #[serde(rename_all = "snake_case")]
        pub enum ReasonCode {
            $(#[doc = $meaning] $code,)*
            /// A client's value for the code of a later release.
            #[serde(other)]
            Unknown,
        }

        impl ReasonCode {
            /// Each code with its meaning. The manual lists these.
            pub const ALL: &'static [(ReasonCode, &'static str)] = &[$((ReasonCode::$code, $meaning)),*];
        }
    };
}

codes! {
    OutOfRange: "A number or a duration is outside its limits.",
    TooMany: "The owner has as many resources of this type as it can have.",
    BadList: "A list has too few, too many or malformed entries.",
    BadName: "A name has characters or a length that are not allowed.",
    BadNumber: "The value is not a dialable number or prefix.",
    BadUrl: "The value is not an acceptable HTTP URL.",
    BadEmail: "The value is not an e-mail address.",
    BadHost: "The value is not a host name.",
    BadNetwork: "The value is not an acceptable IP network.",
    BadCurrency: "The value is not a currency code.",
    BadCountry: "The value is not a country calling code.",
    BadTimeZone: "The value is not a time zone.",
    BadHeader: "The value is not the name of a SIP header.",
    BadTransport: "The transport is unknown, or does not fit the other settings.",
    BadPasswordHash: "The value is not an acceptable password hash.",
    WeakPassword: "The password is easy to guess.",
    AmbiguousPin: "One PIN is a prefix of another.",
    Required: "A value is missing, or needs another one.",
    NotApplicable: "The value is not allowed here, or not with the other values.",
    Reserved: "Only the switch can set or use this value.",
    UnknownReference: "The value names something that does not exist.",
    UnknownStep: "The value is not a step of the call flow, or not a kind of step.",
    UnknownOutcome: "The step does not have this outcome.",
    UnknownVariable: "No step of the call flow sets the variable.",
    Loop: "Steps or forwards lead back to themselves.",
    Nested: "A reseller cannot have a reseller, and only four markups can build on each other.",
    CurrencyMismatch: "The currency differs from that of a related resource or of imported rates.",
    AccountUnsettled: "The account has a balance, active paid calls or charges without an invoice.",
    EmergencyNumber: "An emergency number cannot be called automatically.",
    NotConnected: "The call is not connected.",
    EmptyConference: "The conference has no participants.",
    NotAnAgent: "The extension is not an agent of any queue.",
    TooLong: "A text or a file is longer than its limit.",
    BadFormat: "The value does not have the required form.",
    BadCertificate: "The value is not an acceptable certificate or key.",
    Duplicate: "The value occurs twice, or something else has it already.",
    Mismatch: "The value does not agree with a related resource or record.",
    InUse: "Other resources, orders or calls still use the resource.",
    Immutable: "The value cannot be changed at present.",
    WrongState: "The request does not fit the current state of what it concerns.",
    Unavailable: "The product, number or service is not available.",
    NotAllowed: "The account or the user is not allowed to do this.",
    InsufficientCredit: "The account's credit or a spend limit does not cover the cost.",
    OptedOut: "The recipient is on the tenant's SMS opt-out list.",
}

/// Makes a [`Reason`] from a [`ReasonCode`] and a format string. `as` gives it the code and parameters of a
/// [`message!`](crate::message), as in `OutOfRange as at_most(most = MAX)`.
///
/// `was` is the text that state machine versions 1 to 4 store. A check that they have keeps it for ever, because their
/// logs must replay to the same hash.
#[macro_export]
macro_rules! reason {
    ($code:ident, $($rest:tt)+) => {
        $crate::reason!($code as other, $($rest)+)
    };
    (
        $code:ident as $message:ident $(($($params:tt)*))?, $text:literal, was = $was:literal $(, $argument:expr)* $(,)?
    ) => {
        $crate::with_params!(($($($params)*)?), |params| {
            let message = $crate::Message::new(stringify!($message), params, format_args!($text $(, $argument)*));
            $crate::Reason::of($crate::ReasonCode::$code, message).formerly(format_args!($was $(, $argument)*))
        })
    };
    ($code:ident as $message:ident $(($($params:tt)*))?, $($format:tt)+) => {
        $crate::Reason::of($crate::ReasonCode::$code, $crate::message!($message($($($params)*)?), $($format)+))
    };
}

/// Why a request is refused. [`reason!`] makes one; only a reason that comes from the stored state has no code. For an
/// invalid value, the text continues the name of the field, as in `is not an e-mail address`.
///
/// Users get [`Reason::text`]. Everything else (encoding, equality, `Display` and `Deref`) uses the text of state
/// machine versions 1 to 4, so that a new wording cannot reach their state.
#[derive(Debug, Clone, Default)]
pub struct Reason {
    code: Option<ReasonCode>,
    message: Box<Message>,
    former: Option<Box<str>>,
    is_decoded: bool,
}

impl Reason {
    pub fn of(code: ReasonCode, message: Message) -> Reason {
        Reason { code: Some(code), message: Box::new(message), former: None, is_decoded: false }
    }

    #[doc(hidden)]
    pub fn formerly(self, text: fmt::Arguments<'_>) -> Reason {
        Reason { former: Some(fmt::format(text).into()), ..self }
    }

    pub fn code(&self) -> Option<ReasonCode> {
        self.code
    }

    /// The message for users. A reason that was decoded has only its stored text, and returns `None`.
    pub fn message(&self) -> Option<&Message> {
        (!self.is_decoded).then_some(&self.message)
    }

    pub fn text(&self) -> Option<&str> {
        self.message().map(|message| message.text.as_str())
    }

    /// See [`Message::with`].
    pub fn with(self, name: &str, value: &dyn Param) -> Reason {
        Reason { message: Box::new(self.message.with(name, value)), ..self }
    }

    /// Puts words before the text, and keeps the code.
    pub fn prefixed(self, prefix: &str) -> Reason {
        self.after(prefix, prefix)
    }

    /// Like [`Reason::prefixed`], where versions 1 to 4 store other words.
    pub fn after(self, prefix: &str, former_prefix: &str) -> Reason {
        let former = Some(format!("{former_prefix}{self}").into());
        Reason { message: Box::new(self.message.between(prefix, "")), former, ..self }
    }

    fn stored_text(&self) -> &str {
        self.former.as_deref().unwrap_or(&self.message.text)
    }
}

impl Deref for Reason {
    type Target = str;

    fn deref(&self) -> &str {
        self.stored_text()
    }
}

impl fmt::Display for Reason {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(self.stored_text())
    }
}

impl PartialEq for Reason {
    fn eq(&self, other: &Reason) -> bool {
        self.stored_text() == other.stored_text()
    }
}

impl Eq for Reason {}

/// Encoded like a `String`.
impl Record for Reason {
    const SHAPE: Shape = Shape::Bytes;

    fn put(&self, to: &mut Writer) {
        to.bytes(self.stored_text().as_bytes());
    }

    fn take(from: &mut Reader<'_>) -> Result<Self, DecodeError> {
        let text = <String as Record>::take(from)?;
        Ok(Reason { message: Box::new(text.into()), is_decoded: true, ..Reason::default() })
    }

    fn absent() -> Option<Self> {
        Some(Reason::default())
    }

    fn is_absent(&self) -> bool {
        self.stored_text().is_empty()
    }
}

#[cfg(test)]
mod tests {
    use tandem_encoding::{ApplyVersion, decode, encode};

    use super::*;

    #[test]
    fn users_get_the_new_text_and_the_encoding_keeps_the_former() {
        let name = "x";
        let why = reason!(UnknownStep, "{name} is new", was = "{name} is old").prefixed("a: ");
        assert_eq!((why.code(), why.text()), (Some(ReasonCode::UnknownStep), Some("a: x is new")));
        assert_eq!(encode(&why), encode(&"a: x is old".to_owned()));
        let decoded = decode::<Reason>(&encode(&why), ApplyVersion(1)).unwrap();
        assert_eq!((decoded.text(), &decoded), (None, &why));
    }

    /// A new code is appended to the table and to this list.
    #[test]
    fn codes_keep_their_names() {
        let released = "out_of_range too_many bad_list bad_name bad_number bad_url bad_email bad_host bad_network \
            bad_currency bad_country bad_time_zone bad_header bad_transport bad_password_hash \
            weak_password ambiguous_pin required not_applicable reserved unknown_reference unknown_step \
            unknown_outcome unknown_variable loop nested currency_mismatch account_unsettled \
            emergency_number not_connected empty_conference not_an_agent too_long bad_format bad_certificate \
            duplicate mismatch in_use immutable wrong_state unavailable not_allowed insufficient_credit \
            opted_out";
        let names: Vec<_> =
            ReasonCode::ALL.iter().map(|(code, _)| serde_json::to_value(code).unwrap()).collect();
        assert_eq!(names, released.split(' ').collect::<Vec<&str>>());
        assert_eq!(
            serde_json::from_str::<ReasonCode>(r#""of_a_later_release""#).unwrap(),
            ReasonCode::Unknown
        );
    }
}
