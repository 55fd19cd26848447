//! A call's initial INVITE, replicated for failover.

use std::fmt;
use std::sync::Arc;

use tandem_encoding::Record;

/// The initial INVITE as it was received, from which a successor can respond to the caller. Clones share the bytes.
#[derive(Clone, PartialEq, Eq, Record)]
pub struct Invite(Arc<[u8]>);

impl Invite {
    pub fn bytes(&self) -> &[u8] {
        &self.0
    }
}

impl From<&[u8]> for Invite {
    fn from(bytes: &[u8]) -> Self {
        Invite(bytes.into())
    }
}

impl fmt::Debug for Invite {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "Invite({} bytes)", self.0.len())
    }
}
