//! The signed values in forwarded SIP messages. They let the old cluster forward without state, and without becoming an
//! open relay.

use std::net::SocketAddr;

use base64::Engine;
use base64::engine::general_purpose::URL_SAFE_NO_PAD;
use sha2::{Digest, Sha256};
use tandem_encoding::{ApplyVersion, Record, decode, encode};

use super::Moves;
use crate::config::Secret;
use crate::registrations::{Flow, Transport};
use crate::tables::NEWEST_APPLY_VERSION;

/// The length of a signature. Truncating the hash also rules out length extension.
const MAC_BYTES: usize = 12;
/// Begins the text of a ticket.
const PREFIX: &str = "fwd.";

/// Where the old cluster sends a message next. It is in a `Via`, `Record-Route` or `Path` of that cluster.
#[derive(Debug, Clone, PartialEq, Eq, Record)]
pub struct Ticket {
    /// The name of the departure.
    #[n(1)]
    pub tenant: String,
    /// `None` for any node of the new cluster.
    #[n(2)]
    pub flow: Option<Flow>,
}

fn mac(key: &Secret, purpose: &str, payload: &[u8]) -> Vec<u8> {
    let signed = (key.0.clone(), purpose.to_owned());
    Sha256::new()
        .chain_update(encode(&signed))
        .chain_update(payload)
        .finalize()
        .into_iter()
        .take(MAC_BYTES)
        .collect()
}

fn sign(key: &Secret, purpose: &str, payload: &[u8]) -> String {
    URL_SAFE_NO_PAD.encode([mac(key, purpose, payload).as_slice(), payload].concat())
}

/// The value of a text, with its signature and its encoding.
fn split<T: Record>(text: &str) -> Option<(T, Vec<u8>, Vec<u8>)> {
    let bytes = URL_SAFE_NO_PAD.decode(text).ok()?;
    let (mac, payload) = bytes.split_at_checked(MAC_BYTES)?;
    Some((decode(payload, ApplyVersion(NEWEST_APPLY_VERSION)).ok()?, mac.to_vec(), payload.to_vec()))
}

/// Compares hashes, so that the time reveals nothing about the expected signature.
fn is_same(given: &[u8], expected: &[u8]) -> bool {
    Sha256::digest(given) == Sha256::digest(expected)
}

impl Ticket {
    /// A token of SIP, which also fits into the user part of a URI. `None` if the departure does not exist.
    pub fn sign(&self, moves: &Moves) -> Option<String> {
        Some(format!("{PREFIX}{}", sign(&moves.departures.get(&self.tenant)?.to.key, "", &encode(self))))
    }

    /// `None` unless this cluster has signed the text.
    pub fn verify(moves: &Moves, text: &str) -> Option<Ticket> {
        let (ticket, given, payload) = split::<Ticket>(text.strip_prefix(PREFIX)?)?;
        is_same(&given, &mac(&moves.departures.get(&ticket.tenant)?.to.key, "", &payload)).then_some(ticket)
    }

    /// Reads the ticket of any cluster, without verifying it.
    pub fn peek(text: &str) -> Option<Ticket> {
        split::<Ticket>(text.strip_prefix(PREFIX)?).map(|(ticket, ..)| ticket)
    }
}

/// Says where the old cluster has received a request from. `request` identifies that request, and is not empty.
pub fn sign_source(moves: &Moves, tenant: &str, request: &str, from: &Flow) -> Option<String> {
    let to = &moves.departures.get(tenant)?.to;
    Some(sign(&to.key, request, &encode(&(to.id, from.transport, from.remote))))
}

/// The source in a text of [`sign_source`], if a former cluster of one of the tenants here has signed it.
pub fn read_source(moves: &Moves, request: &str, text: &str) -> Option<(Transport, SocketAddr)> {
    let ((id, transport, source), given, payload) = split::<(u64, Transport, SocketAddr)>(text)?;
    let arrival = moves.arrivals.get(&id).filter(|arrival| arrival.is_active)?;
    is_same(&given, &mac(&arrival.key, request, &payload)).then_some((transport, source))
}
