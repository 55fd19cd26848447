//! Recognises a merged request (RFC 3261 section 8.2.2.2): an INVITE that a proxy has forked, and that arrives twice.
//!
//! A copy for another number is a call of its own, because Tandem is many user agents. So is a copy that follows a
//! rejection, because a proxy tries a server's next address in that way (RFC 3263 section 4.3).

use std::collections::BTreeMap;
use std::hash::{DefaultHasher, Hash, Hasher};

use tandem_sip::message::Message;
use tandem_sip::transaction::ServerKey;
use tandem_sip::uri::Uri;

/// Ended transactions are not looked for among fewer entries.
const ENTRIES_MIN: usize = 256;

/// The first transaction of each recent initial INVITE. It has at most twice as many entries as were live at once.
#[derive(Debug, Default)]
pub(super) struct FirstInvites {
    keys: BTreeMap<u64, ServerKey>,
    /// The number of entries that the last removal of ended transactions left.
    live: usize,
}

impl FirstInvites {
    /// Whether another live transaction has this INVITE. If not, this one is remembered.
    pub(super) fn is_merged(
        &mut self,
        key: &ServerKey,
        invite: &Message,
        is_live: impl Fn(&ServerKey) -> bool,
    ) -> bool {
        let id = id_of(invite);
        if self.keys.get(&id).is_some_and(|first| first != key && is_live(first)) {
            return true;
        }
        if self.keys.len() >= ENTRIES_MIN.max(2 * self.live) {
            self.keys.retain(|_, first| is_live(first));
            self.live = self.keys.len();
        }
        self.keys.insert(id, key.clone());
        false
    }
}

fn id_of(invite: &Message) -> u64 {
    let number = Uri::parse(invite.request_uri()).ok().and_then(|uri| uri.number());
    let mut hasher = DefaultHasher::new();
    (invite.call_id(), invite.from().tag(), invite.cseq().number, number).hash(&mut hasher);
    hasher.finish()
}
