//! Connected-line identity (RFC 3325, RFC 5876): tells each of the tenant's phones who it is connected to, in
//! `P-Asserted-Identity`. The header goes into the 200 or, after a transfer, pickup or forward, into an UPDATE. A phone
//! that lists its methods without UPDATE gets a re-INVITE instead. Carriers and other tenants are told nothing.
//!
//! A caller's name that arrives late goes to a ringing phone in an UPDATE in its early dialog (RFC 3311 section 5.1).

use tandem_sip::dialog::Dialog;
use tandem_sip::header::Header;
use tandem_sip::message::Message;
use tandem_sip::method::Method;
use tandem_sip::name_addr::NameAddr;
use tandem_state::{CallDirection, LegId, Party};

use super::messages::name_addr;
use crate::call::attempts::Attempts;
use crate::call::leg::Leg;
use crate::call::legs::{Due, Legs};
use crate::call::signalling::reinvite::OfferAnswer;
use crate::call::{Call, Phase};
use crate::machine::Now;
use crate::routing::caller_id::{self, Identity};

/// The other party, as a leg's phone shows it.
#[derive(Debug, Clone, Default)]
pub(in crate::call) struct ConnectedLine {
    /// `None` while the phone shows what its user dialled.
    identity: Option<Identity>,
    /// The phone has not been told `identity` yet.
    is_due: bool,
    /// Whether the phone's `Allow` header lists UPDATE. `None` if it sent no such header.
    allows_update: Option<bool>,
    /// The party that has answered behind a link, until the leg has won the call.
    answered_by: Option<Box<Party>>,
    /// The provisional response of a ringing phone that allows UPDATE. Only an inbound call keeps it.
    early: Option<Box<Message>>,
    /// The other party's name prefix and distinctive ring.
    pub(super) label: Option<Box<tandem_state::calls::CallLabel>>,
    /// The caller's STIR/SHAKEN result, as our INVITE shows it to a phone.
    pub(super) verification: Option<tandem_state::stir::Verification>,
}

impl ConnectedLine {
    /// The state of a phone that got this identity in `From`.
    pub(in crate::call) fn showing(identity: Identity) -> ConnectedLine {
        ConnectedLine { identity: Some(identity), ..ConnectedLine::default() }
    }

    pub(super) fn identity(&self) -> Option<&Identity> {
        self.identity.as_ref()
    }

    /// Notes the methods that the phone allows.
    pub(in crate::call) fn read_allow(&mut self, message: &Message) {
        if message.header(Header::Allow).is_some() {
            self.allows_update = Some(message.values(Header::Allow).any(|method| method == "UPDATE"));
        }
    }

    pub(in crate::call) fn end_early_dialog(&mut self) {
        self.early = None;
    }

    /// Notes that a request has carried the identity.
    pub(in crate::call) fn mark_sent(&mut self) {
        self.is_due = false;
    }

    /// Compares users, not hosts: a phone may know its domain by an address.
    fn shows(&self, identity: &Identity) -> bool {
        self.identity
            .as_ref()
            .is_some_and(|shown| shown.uri.split('@').next() == identity.uri.split('@').next())
    }
}

impl Leg {
    /// Notes who has answered behind a link, because the linked call may have been forwarded or picked up.
    pub(in crate::call) fn read_answering_party(&mut self, response: &Message) {
        if self.is_transfer_link() {
            self.connected.answered_by = asserted_party(response).map(Box::new);
        }
    }

    /// Names that party before the answer is committed, so that its recording rule applies and not the forwarder's.
    pub(in crate::call) fn take_answering_party(&mut self) {
        if let Some(party) = self
            .connected
            .answered_by
            .take()
            .filter(|party| party.number != self.party.number && !self.control.is_mobile())
        {
            self.party.identify(*party);
        }
    }

    /// The host by which the phone knows its tenant.
    pub(in crate::call) fn domain(&self) -> String {
        // A mobile's dialog has the carrier's addresses, and names the tenant only in its Call-ID.
        if let Some((_, domain)) = self.dialog.call_id.split_once('@').filter(|_| self.control.is_mobile()) {
            return domain.to_owned();
        }
        let host = |address: &str| Some(NameAddr::parse(address).ok()?.parse_uri().ok()?.host.to_owned());
        let hosts = [&self.dialog.remote, &self.dialog.local].into_iter().filter_map(|address| host(address));
        hosts.into_iter().find(|host| host != "anonymous.invalid").unwrap_or_default()
    }

    /// The value of `P-Asserted-Identity` for a response or a target refresh.
    pub(in crate::call) fn connected_identity(&self) -> Option<String> {
        let identity = self.connected.identity.as_ref().filter(|_| self.is_told_connected_line())?;
        Some(name_addr(&self.labelled_name(identity), &identity.uri, None))
    }

    /// Whether the phone needs no word about `peer`. This builds no identity, and is false in doubt.
    fn knows_peer(&self, peer: &Leg) -> bool {
        let shown = self.connected.identity.as_ref().and_then(|shown| shown.uri.strip_prefix("sip:"));
        let is_shown = shown.and_then(|uri| uri.split('@').next()) == Some(peer.party.number.as_str());
        !self.is_told_connected_line() || (is_shown && !peer.party.is_private() && !self.connected.is_due)
    }

    pub(super) fn is_told_connected_line(&self) -> bool {
        !self.is_trunk() && !self.is_teams() && (!self.is_link() || self.is_transfer_link())
    }

    /// The UPDATE for a ringing phone whose identity is due.
    fn early_update(&mut self) -> Option<Message> {
        let invite = self.pending_invite()?;
        let is_current = |response: &&Message| response.cseq().number == invite.cseq().number;
        let response =
            self.connected.early.as_deref().filter(|_| self.connected.is_due).filter(is_current)?;
        let early = Dialog::uac(invite, response).ok()?;
        self.in_fork(early, |leg| leg.request(&Method::Update, None, None))
    }

    /// Whether a request on this leg would cross no pending INVITE transaction.
    pub(in crate::call) fn is_idle(&self) -> bool {
        self.dialog.is_confirmed() && self.acks.are_settled() && self.refresh.is_done()
    }
}

impl OfferAnswer {
    fn send_connected_line(&mut self, legs: &mut Legs, now: Now, id: LegId) {
        let is_settled = !self.is_exchanging() && !matches!(legs.phase, Phase::Answering { .. });
        let Some(leg) = legs.leg_mut(id).filter(|leg| leg.connected.is_due && is_settled && leg.is_idle())
        else {
            return;
        };
        match leg.connected.allows_update.or(leg.is_link().then_some(true)) {
            Some(true) => drop(legs.send_request(id, &Method::Update, None)),
            Some(false) => {
                leg.refresh.schedule_optional(now.steady_ms);
                self.send_due_refreshes(legs, now);
            }
            None => {}
        }
    }
}

impl Legs {
    /// Gives the caller's new name to the phones that show the caller. One that has answered gets it like a new peer.
    pub(in crate::call) fn show_callers_name(&mut self) {
        let caller = self.caller.party.identity("");
        let shows_caller =
            |leg: &&mut Leg| leg.is_told_connected_line() && !leg.is_link() && leg.connected.shows(&caller);
        for leg in self.callees.iter_mut().filter(shows_caller) {
            if let Some(shown) = leg.connected.identity.as_mut().filter(|shown| shown.name != caller.name) {
                shown.name.clone_from(&caller.name);
                leg.connected.is_due = true;
            }
        }
        self.send_early_updates();
    }

    /// Notes the early dialog of a ringing phone, and sends it a name that has arrived since its INVITE.
    pub(in crate::call) fn note_early_dialog(&mut self, id: LegId, response: &Message) {
        let is_usable = self.info.direction == CallDirection::Inbound
            && response.status() > Some(100)
            && response.to().tag().is_some()
            && response.values(Header::Allow).any(|method| method == "UPDATE");
        if let Some(leg) = self.leg_mut(id).filter(|leg| is_usable && leg.is_told_connected_line()) {
            leg.connected.early = Some(Box::new(response.clone()));
            self.send_early_updates();
        }
    }

    fn send_early_updates(&mut self) {
        let updates: Vec<_> = self.callees.iter_mut().map(|leg| (leg.id, leg.early_update())).collect();
        updates.into_iter().for_each(|(id, update)| self.send(id, update));
    }

    /// Assumes after a takeover that each phone shows its peer. The re-INVITEs repeat the identity anyway.
    pub(in crate::call) fn restore_connected_lines(&mut self, attempts: &Attempts) {
        for (id, identity) in self.connected_identities(attempts, false) {
            self.show_peers_label(id);
            self.leg_mut(id).into_iter().for_each(|leg| leg.connected.identity = Some(identity.clone()));
        }
    }

    fn show_peers_label(&mut self, id: LegId) {
        let label = self.peer_of(id).and_then(|peer| self.find_leg(peer)?.control.label.clone());
        if let Some(leg) = self.leg_mut(id) {
            leg.connected.label = label;
        }
    }

    /// The identity that each connected leg should show.
    fn connected_identities(&self, attempts: &Attempts, is_transferring: bool) -> Vec<(LegId, Identity)> {
        let caller = &self.caller;
        match (self.winner(), &self.phase) {
            (Some(winner), _) => [(caller, winner), (winner, caller)]
                .into_iter()
                .filter(|(leg, _)| leg.is_told_connected_line())
                .map(|(leg, peer)| (leg.id, peer.party.identity(&leg.domain())))
                .collect(),
            // The caller was transferred to a queue, a parking slot or another call flow.
            (None, Phase::InFlow { .. }) if caller.connected.identity.is_some() && !is_transferring => {
                let is_told = caller.is_told_connected_line() && attempts.current.to != *caller.party;
                Vec::from_iter(
                    is_told.then(|| (caller.id, caller_id::named(&attempts.current.to, &caller.domain()))),
                )
            }
            (None, _) => Vec::new(),
        }
    }

    /// Takes the party behind a link from the linked call's request, as after a further transfer in that call.
    pub(in crate::call) fn read_linked_party(&mut self, id: LegId, request: &Message) {
        let Some(party) = asserted_party(request) else { return };
        let is_bridged = matches!(self.phase, Phase::Bridged { .. });
        let is_new = |leg: &&mut Leg| leg.is_transfer_link() && leg.party.number != party.number;
        if let Some(leg) = self.leg_mut(id).filter(is_new).filter(|_| is_bridged) {
            leg.party.identify(party);
            self.request(Due::Checkpoint(None));
        }
    }
}

impl Call {
    /// Tells each phone whose peer has changed.
    pub(in crate::call) fn update_connected_lines(&mut self, now: Now) {
        let is_known =
            |winner: &Leg| self.legs.caller.knows_peer(winner) && winner.knows_peer(&self.legs.caller);
        if self.node_handover.is_frozen() || self.legs.winner().is_some_and(is_known) {
            return;
        }
        for (id, identity) in self.legs.connected_identities(&self.attempts, self.transfers.is_active()) {
            self.legs.show_peers_label(id);
            let Some(leg) = self.legs.leg_mut(id) else { continue };
            if !leg.connected.shows(&identity) {
                // A pending 200 carries the identity. A linked call takes it only from a request.
                leg.connected.is_due = leg.dialog.is_confirmed() || leg.is_link();
                leg.connected.identity = Some(identity);
            }
            self.offers.send_connected_line(&mut self.legs, now, id);
        }
    }
}

fn asserted_party(request: &Message) -> Option<Party> {
    let asserted = NameAddr::parse(request.header(Header::PAssertedIdentity)?).ok()?;
    let number = asserted.parse_uri().ok()?.number()?.into_owned();
    Some(Party { number, name: asserted.display_text().into_owned() })
}
