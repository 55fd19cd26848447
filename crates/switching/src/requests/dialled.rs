//! Reads the dialled number of an INVITE.

use std::borrow::Cow;

use tandem_sip::message::Message;
use tandem_sip::uri::Uri;

use crate::routing;

/// The number and host of the Request-URI.
pub(super) struct Dialled<'a> {
    pub(super) number: Cow<'a, str>,
    pub(super) host: &'a str,
}

pub(super) fn dialled(message: &Message) -> Option<Dialled<'_>> {
    let uri = Uri::parse(message.request_uri()).ok()?;
    let number = match uri.number()? {
        // Many phones include the `#` with which the user ended dialling.
        Cow::Borrowed(number) => Cow::Borrowed(routing::without_hash(number)),
        Cow::Owned(number) => Cow::Owned(routing::without_hash(&number).to_owned()),
    };
    Some(Dialled { number, host: uri.host })
}
