//! The PSTN caller of each extension's latest call, for blocking it.
//!
//! A call counts when the extension is connected in it, and again when they part. One that only rings counts unless the
//! extension is in another call. One that the extension has placed does not count.

use super::last_callers::shown_number;
use super::{Call, Calls, LegDirection, LegRecord, legacy};
use crate::config::Common;
use crate::ids::{CallId, TenantId};

impl Calls {
    /// `None` if the latest call was from a colleague or a withheld number.
    pub fn caller_to_block(&self, common: &Common, tenant: TenantId, extension: &str) -> Option<&str> {
        let number = match legacy::blocks_last_ringer(common) {
            true => self.last_caller(tenant, extension),
            false => self.last_parties.get(&(tenant, extension.to_owned())).map(String::as_str),
        };
        number.filter(|number| number.starts_with('+'))
    }

    /// The extensions that a call connects, each with its caller. The legs must be stored.
    fn pairs(&self, common: &Common, call: &Call) -> Vec<((TenantId, String), Option<String>)> {
        let mut legs = call.bridge.keys().filter_map(|leg| self.legs.get(leg));
        let (Some(one), Some(other)) = (legs.next(), legs.next()) else { return Vec::new() };
        let is_phone = |(own, _): &(&LegRecord, &LegRecord)| {
            own.trunk.is_empty()
                && !own.is_transfer_link()
                && common.extension(call.tenant, &own.party.number).is_some()
        };
        let pairs = [(one, other), (other, one)].into_iter().filter(is_phone);
        pairs
            .map(|(own, peer)| ((call.tenant, own.party.number.clone()), caller_of(call, own, peer)))
            .filter(|((_, own), caller)| caller.is_some() || *own != call.from.number)
            .collect()
    }

    pub(super) fn note_meeting(&mut self, common: &Common, call: &Call) {
        self.pairs(common, call).into_iter().for_each(|(row, caller)| self.note_party(common, row, caller));
    }

    /// Notes the parties of a stored call once more, because they part.
    pub(super) fn note_parting(&mut self, common: &Common, id: CallId) {
        let pairs = self.active.get(&id).map(|call| self.pairs(common, call)).unwrap_or_default();
        pairs.into_iter().for_each(|(row, caller)| self.note_party(common, row, caller));
    }

    /// Whether `call` connects other parties than its stored record.
    pub(super) fn changes_parties(&self, call: &Call) -> bool {
        self.active.get(&call.id).is_none_or(|former| !former.bridge.keys().eq(call.bridge.keys()))
    }

    pub(super) fn note_party(&mut self, common: &Common, row: (TenantId, String), caller: Option<String>) {
        match caller.filter(|caller| caller.starts_with('+')) {
            _ if legacy::blocks_last_ringer(common) => {}
            caller if self.last_parties.get(&row) == caller.as_ref() => {}
            Some(caller) => drop(self.last_parties.insert(row, caller)),
            None => drop(self.last_parties.remove(&row)),
        }
    }
}

/// The number of a party that has called in, unless it is withheld. The blocklist would disclose it.
fn caller_of(call: &Call, own: &LegRecord, peer: &LegRecord) -> Option<String> {
    let asks_privacy = |line: &str| {
        let line = line.to_ascii_lowercase();
        (line.starts_with("privacy") && !line.ends_with("none"))
            || (line.starts_with("remote-party-id")
                && line.contains("privacy=")
                && !line.contains("privacy=off"))
    };
    let is_shown = || {
        let invite = call.invite.as_ref().map(|invite| String::from_utf8_lossy(invite.bytes()));
        // Without the INVITE, only a phone that has rung proves that the number is not withheld.
        let has_rung = own.direction == LegDirection::Out && shown_number(own).is_some();
        let is_open =
            peer.is_transfer_link() || invite.map_or(has_rung, |text| !text.lines().any(asks_privacy));
        is_open && !peer.dialog.remote.to_ascii_lowercase().contains("anonymous")
    };
    let is_caller = peer.direction == LegDirection::In && peer.party.number.starts_with('+');
    (is_caller && is_shown()).then(|| peer.party.number.clone())
}
