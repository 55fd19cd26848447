//! A leg's party and its privacy. They change together, so that a feature cannot pass on one without the other.

use tandem_sip::header::Header;
use tandem_sip::message::Message;
use tandem_state::Party;
use tandem_state::bounds::{USER_AGENT_MAX, truncate};

use crate::routing::caller_id::{self, Identity};

/// Reads as the [`Party`] of the records. Another party is shown only [`LegParty::identity`].
#[derive(Debug, Clone)]
pub(in crate::call) struct LegParty {
    party: Party,
    /// The party withholds its caller ID.
    is_private: bool,
    /// The phone's product name, from its INVITE or its 2xx.
    user_agent: String,
}

impl std::ops::Deref for LegParty {
    type Target = Party;

    fn deref(&self) -> &Party {
        &self.party
    }
}

impl LegParty {
    pub(super) fn new(party: Party, user_agent: String) -> LegParty {
        LegParty { party, is_private: false, user_agent }
    }

    pub(in crate::call) fn to_party(&self) -> Party {
        self.party.clone()
    }

    pub(in crate::call) fn identity(&self, domain: &str) -> Identity {
        if self.is_private { caller_id::anonymous() } else { caller_id::named(&self.party, domain) }
    }

    pub(in crate::call) fn is_private(&self) -> bool {
        self.is_private
    }

    /// A request for privacy lasts as long as the party stays.
    pub(in crate::call) fn withhold_if(&mut self, is_requested: bool) {
        self.is_private |= is_requested;
    }

    /// Names another party, as a linked call presents it.
    pub(in crate::call) fn identify(&mut self, party: Party) {
        (self.is_private, self.party) = (party.number == "anonymous", party);
    }

    /// The party of the leg `former` continues on this one.
    pub(in crate::call) fn continue_from(&mut self, former: &LegParty) {
        (self.party, self.is_private) = (former.to_party(), former.is_private);
    }

    /// Returns false for a party that withholds its caller ID, which gets no name.
    pub(in crate::call) fn rename(&mut self, name: &str) -> bool {
        (!self.is_private).then(|| name.clone_into(&mut self.party.name)).is_some()
    }

    pub(in crate::call) fn user_agent(&self) -> &str {
        &self.user_agent
    }

    /// In a response, some phones give their product name as `Server`.
    pub(in crate::call) fn read_user_agent(&mut self, message: &Message) {
        let product = message.header(Header::UserAgent).or_else(|| message.header(Header::Server));
        truncate(product.unwrap_or_default(), USER_AGENT_MAX).clone_into(&mut self.user_agent);
    }
}
