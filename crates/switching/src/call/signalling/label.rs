//! Presents a caller's name prefix and distinctive ring to the tenant's phones. A linked call gets the prefix in a
//! header of its own, so that it never becomes part of a party's name.

use tandem_sip::build::RequestBuilder;
use tandem_sip::header::Header;
use tandem_sip::message::Message;
use tandem_sip::uri::{escape_user, unescape};
use tandem_state::calls::CallLabel;

use crate::call::leg::Leg;
use crate::routing::caller_id::Identity;

const PREFIX_HEADER: &str = "Tandem-Name-Prefix";

impl Leg {
    /// Prepares the initial INVITE for a party with this label.
    pub(in crate::call) fn present_label(&mut self, label: Option<Box<CallLabel>>) {
        if label.is_none() || !self.is_told_connected_line() {
            return;
        }
        self.connected.label = label;
        if let Some(identity) = self.connected.identity() {
            self.dialog.present(self.id, &self.labelled_name(identity), &identity.uri, None);
        }
    }

    /// The name under which this leg's phone shows the other party.
    pub(super) fn labelled_name(&self, identity: &Identity) -> String {
        let number = identity.uri.trim_start_matches("sip:").split('@').next().unwrap_or_default();
        let label = self.connected.label.as_ref().filter(|_| !self.is_link());
        label.map_or_else(|| identity.name.clone(), |label| label.name_for(&identity.name, number))
    }

    /// Adds the label's headers to the initial INVITE.
    pub(super) fn with_label(&self, request: RequestBuilder) -> RequestBuilder {
        let Some(label) = self.connected.label.as_ref().filter(|_| !self.route.is_intercom()) else {
            return request;
        };
        let prefix = Some(escape_user(&label.prefix()).into_owned());
        request.optional_header(Header::AlertInfo, label.alert_info_header().as_deref()).optional_header(
            PREFIX_HEADER,
            prefix.filter(|prefix| self.is_link() && !prefix.is_empty()).as_deref(),
        )
    }

    /// Takes the label of the party behind a link from the link's INVITE.
    pub(in crate::call) fn read_label(&mut self, invite: &Message) {
        if self.is_link() {
            let prefix = invite.header(PREFIX_HEADER).map(unescape);
            self.control.arrive_with(CallLabel::of(prefix.as_deref(), invite.header(Header::AlertInfo)));
        }
    }
}
