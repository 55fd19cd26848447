//! Transaction matching keys (RFC 3261 sections 17.1.3 and 17.2.3).

use std::fmt;
use std::sync::Arc;

use crate::message::Message;
use crate::method::Method;
use crate::text::Decimal;

/// Room for the text of a usual key.
pub(super) const USUAL_KEY_LEN: usize = 128;

/// Identifies a client transaction by our branch and the method.
#[derive(Clone, PartialEq, Eq, Hash, PartialOrd, Ord)]
pub struct ClientKey(pub(super) Arc<str>);

/// Identifies a server transaction by the peer's branch, the Call-ID and the method. RFC 3261 has the sent-by in place
/// of the Call-ID, but a SIP ALG, or a phone that has learned its public address, changes that before the CANCEL.
#[derive(Clone, PartialEq, Eq, Hash, PartialOrd, Ord)]
pub struct ServerKey(pub(super) Arc<str>);

/// Identifies a transaction of either kind.
#[derive(Clone, Debug, PartialEq, Eq, Hash, PartialOrd, Ord)]
pub enum Key {
    Client(ClientKey),
    Server(ServerKey),
}

impl ClientKey {
    /// The transaction that this request of ours begins, or this response belongs to.
    pub fn of(message: &Message) -> Self {
        let mut text = String::with_capacity(USUAL_KEY_LEN);
        write_client(&mut text, message);
        Self(text.into())
    }

    /// The branch of our Via.
    pub fn branch(&self) -> &str {
        branch_of(&self.0)
    }

    /// The request's method.
    pub fn method(&self) -> Method {
        Method::parse(self.0.split(' ').nth(1).unwrap_or(""))
    }
}

impl ServerKey {
    /// The transaction that this request begins or belongs to; for an ACK and a CANCEL see [`ServerKey::of_invite`].
    pub fn of(request: &Message) -> Self {
        let mut text = String::with_capacity(USUAL_KEY_LEN);
        write_server(&mut text, request, request.method());
        Self(text.into())
    }

    /// The INVITE transaction that an ACK or a CANCEL refers to.
    pub fn of_invite(request: &Message) -> Self {
        let mut text = String::with_capacity(USUAL_KEY_LEN);
        write_server(&mut text, request, &Method::Invite);
        Self(text.into())
    }
}

impl fmt::Debug for ClientKey {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.0)
    }
}

impl fmt::Debug for ServerKey {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.0)
    }
}

/// The branch in a client transaction's key.
pub(super) fn branch_of(client_key: &str) -> &str {
    client_key.rsplit(' ').next().unwrap_or("")
}

pub(super) fn write_client(text: &mut String, message: &Message) {
    write_client_as(text, message, message.method());
}

/// Writes the key for the message's branch and another method, to find the INVITE of our CANCEL.
pub(super) fn write_client_as(text: &mut String, message: &Message, method: &Method) {
    text.clear();
    text.push_str("c ");
    text.push_str(method.as_str());
    text.push(' ');
    text.push_str(message.via_top().branch.unwrap_or(""));
}

/// A branch without the magic cookie is not unique, so requests of RFC 2543 peers are matched by Call-ID, CSeq, From
/// tag and the whole top Via.
pub(super) fn write_server(text: &mut String, request: &Message, method: &Method) {
    text.clear();
    text.push_str("s ");
    text.push_str(method.as_str());
    let via = request.via_top();
    if via.has_magic_cookie() {
        text.extend([" ", request.call_id(), " ", via.branch.unwrap_or("")]);
    } else {
        let (cseq, tag) = (Decimal::new(request.cseq().number), request.from().tag().unwrap_or(""));
        text.extend([" ", request.call_id(), " ", cseq.as_str(), " ", tag, " ", request.via_top_text()]);
    }
}
