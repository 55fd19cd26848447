//! Request methods (RFC 3261 section 7.1 and its extensions).
//!
//! Methods are case-sensitive. An unknown method is kept as received, so that it can be rejected with 501 or forwarded.

use std::fmt;

/// A request method.
#[derive(Clone, Debug, PartialEq, Eq, Hash, PartialOrd, Ord)]
pub enum Method {
    /// RFC 3261 section 13.
    Invite,
    /// RFC 3261 section 17.1.1.3 and 13.2.2.4.
    Ack,
    /// RFC 3261 section 15.
    Bye,
    /// RFC 3261 section 9.
    Cancel,
    /// RFC 3261 section 10.
    Register,
    /// RFC 3261 section 11.
    Options,
    /// RFC 3262.
    Prack,
    /// RFC 3311.
    Update,
    /// RFC 6086.
    Info,
    /// RFC 3515.
    Refer,
    /// RFC 6665.
    Subscribe,
    /// RFC 6665.
    Notify,
    /// RFC 3428.
    Message,
    /// RFC 3903.
    Publish,
    /// Any other token.
    Other(Box<str>),
}

impl Method {
    /// The method of this token; unknown ones are kept.
    pub fn parse(token: &str) -> Self {
        match token {
            "INVITE" => Self::Invite,
            "ACK" => Self::Ack,
            "BYE" => Self::Bye,
            "CANCEL" => Self::Cancel,
            "REGISTER" => Self::Register,
            "OPTIONS" => Self::Options,
            "PRACK" => Self::Prack,
            "UPDATE" => Self::Update,
            "INFO" => Self::Info,
            "REFER" => Self::Refer,
            "SUBSCRIBE" => Self::Subscribe,
            "NOTIFY" => Self::Notify,
            "MESSAGE" => Self::Message,
            "PUBLISH" => Self::Publish,
            other => Self::Other(other.into()),
        }
    }

    /// The token as it appears on the wire.
    pub fn as_str(&self) -> &str {
        match self {
            Self::Other(token) => token,
            known => known.known_token().unwrap_or_default(),
        }
    }

    /// The token of any method but [`Method::Other`].
    pub fn known_token(&self) -> Option<&'static str> {
        match self {
            Self::Invite => Some("INVITE"),
            Self::Ack => Some("ACK"),
            Self::Bye => Some("BYE"),
            Self::Cancel => Some("CANCEL"),
            Self::Register => Some("REGISTER"),
            Self::Options => Some("OPTIONS"),
            Self::Prack => Some("PRACK"),
            Self::Update => Some("UPDATE"),
            Self::Info => Some("INFO"),
            Self::Refer => Some("REFER"),
            Self::Subscribe => Some("SUBSCRIBE"),
            Self::Notify => Some("NOTIFY"),
            Self::Message => Some("MESSAGE"),
            Self::Publish => Some("PUBLISH"),
            Self::Other(_) => None,
        }
    }
}

impl fmt::Display for Method {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(self.as_str())
    }
}
