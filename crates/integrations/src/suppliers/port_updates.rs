//! Compares a port order with the supplier's orders and comments.

use tandem_state::ClusterTime;
use tandem_state::bounds::{ACTION_MAX, truncate};
use tandem_state::commerce::{PortComment, PortNumber, PortOrder, PortParty, PortState, PortUpdate};

use super::api::{RemoteComment, RemotePort, locate, open_numbers};
use super::error::anonymous;

/// The state's limit for a comment.
const COMMENT_BYTES_MAX: usize = 2_000;

/// The state of each number in progress, according to the supplier's orders.
pub fn updates(port: &PortOrder, found: &[RemotePort]) -> Vec<PortUpdate> {
    let update = |one: &PortNumber| {
        let (number, foc, supplier_ref, reason) = (one.number.clone(), None, String::new(), String::new());
        let Some((remote, entry)) = locate(found, &one.number) else {
            let cancelled = PortUpdate { number, state: PortState::Cancelled, foc, supplier_ref, reason };
            return port.is_cancelling.then_some(cancelled);
        };
        let (state, reason) = match entry.state {
            Some(PortState::Scheduled) if entry.foc.or(one.foc).is_none() => (PortState::Submitted, reason),
            Some(state) => (state, truncate(&anonymous(&entry.reason), ACTION_MAX).to_owned()),
            None => (one.state, one.reason.clone()),
        };
        Some(PortUpdate { number, state, foc: entry.foc, supplier_ref: remote.id.clone(), reason })
    };
    open_numbers(port).map(|one| port.as_reported(one)).filter_map(update).collect()
}

/// Whether an update differs from what the port order has.
pub fn changes(one: &PortNumber, update: &PortUpdate) -> bool {
    let has_new_reference = !update.supplier_ref.is_empty() && update.supplier_ref != one.supplier_ref;
    has_new_reference
        || (update.state, update.foc.or(one.foc), &update.reason) != (one.state, one.foc, &one.reason)
}

/// The supplier's comments that the port order lacks.
pub fn incoming(port: &PortOrder, comments: &[RemoteComment], limit: usize) -> Vec<PortComment> {
    let is_known =
        |id: &str| port.comments.iter().any(|one| one.party == PortParty::Supplier && one.author == id);
    let new = comments.iter().filter(|one| !one.is_own && !one.text.trim().is_empty() && !is_known(&one.id));
    let convert = |one: &RemoteComment| PortComment {
        party: PortParty::Supplier,
        author: one.id.clone(),
        text: truncate(anonymous(&one.text).trim(), COMMENT_BYTES_MAX).to_owned(),
        at: ClusterTime::default(),
    };
    new.take(limit).map(convert).collect()
}

/// The comments of the customer and of staff that the supplier lacks. They have no ID there, so texts are compared.
pub fn outgoing<'a>(port: &'a PortOrder, comments: &[RemoteComment]) -> Vec<&'a str> {
    let written = port.comments.iter().filter(|one| one.party != PortParty::Supplier);
    let mut unsent: Vec<&str> = written.map(|one| one.text.trim()).collect();
    for sent in comments.iter().filter(|one| one.is_own) {
        if let Some(index) = unsent.iter().position(|text| *text == sent.text.trim()) {
            unsent.remove(index);
        }
    }
    unsent
}

#[cfg(test)]
mod tests;
