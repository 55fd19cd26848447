//! What began a call.

use std::fmt;
use std::sync::Arc;

use tandem_encoding::Record;

/// The INVITE that began a call, as it came: another node answers its sender from it. Clones share it.
#[derive(Clone, PartialEq, Eq, Record)]
pub struct Invite(Arc<[u8]>);

impl Invite {
    /// Its bytes.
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
