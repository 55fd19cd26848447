//! A trunk call's origin as the network has given it, for tracebacks and disclosures. No tenant sees it.

use std::net::SocketAddr;

use tandem_encoding::Record;

use super::Cdr;
use crate::CallDirection;
use crate::bounds::{CALL_ID_MAX, NAME_MAX, truncate};

/// The origin of a call that a carrier has brought, or that a customer has dialled through one.
#[derive(Debug, Clone, Default, PartialEq, Eq, Record)]
pub struct Provenance {
    /// The SIP Call-ID with which the carrier has brought the call.
    #[n(1)]
    pub call_id: String,
    /// The number that would be presented, if it is withheld.
    #[n(2)]
    pub withheld_number: String,
    /// The asserted number, which came from the carrier or went to it.
    #[n(3)]
    pub network_number: String,
    /// The sender of the INVITE.
    #[n(4)]
    pub source: Option<SocketAddr>,
    /// The DID of an inbound call.
    #[n(5)]
    pub did: String,
    /// The screening rule that the caller has matched.
    #[n(6)]
    pub screened_by: String,
    /// The number in a carrier's `From`.
    #[n(7)]
    pub presentation_number: String,
}

impl Provenance {
    /// Adds a node's report to a call. The call keeps its first origin, and the first rule that has matched.
    pub(super) fn merge(own: &mut Option<Box<Provenance>>, reported: Option<&Provenance>) {
        match (own, reported.map(Provenance::bounded)) {
            (own @ None, reported) => *own = reported,
            (Some(own), Some(reported)) if own.screened_by.is_empty() => {
                own.screened_by = reported.screened_by
            }
            (Some(_), _) => {}
        }
    }

    /// A node's report, within its size limits.
    pub(crate) fn bounded(&self) -> Box<Provenance> {
        let short = |text: &str| truncate(text, NAME_MAX).to_owned();
        Box::new(Provenance {
            call_id: truncate(&self.call_id, CALL_ID_MAX).to_owned(),
            withheld_number: short(&self.withheld_number),
            network_number: short(&self.network_number),
            source: self.source,
            did: short(&self.did),
            screened_by: short(&self.screened_by),
            presentation_number: short(&self.presentation_number),
        })
    }

    pub(crate) fn caller_numbers(&self) -> [&str; 3] {
        [&self.withheld_number, &self.network_number, &self.presentation_number]
    }

    pub fn numbers(&self) -> impl Iterator<Item = &str> {
        self.caller_numbers().into_iter().chain([self.did.as_str()])
    }

    /// Removes all that leads to the caller.
    pub(crate) fn blank_caller(&mut self) {
        let (did, screened_by) = (std::mem::take(&mut self.did), std::mem::take(&mut self.screened_by));
        *self = Provenance { did, screened_by, ..Provenance::default() };
    }
}

impl Cdr {
    /// The number that was given for display. For a forwarded or transferred call it is the one that the next carrier
    /// got, whereas the other facts stay those of the call's origin.
    pub fn presentation_number(&self) -> Option<&str> {
        let provenance = self.provenance.as_deref()?;
        if self.direction != CallDirection::Outbound {
            return Some(&provenance.presentation_number);
        }
        match self.carriers.iter().rfind(|carrier| !carrier.caller_id.is_empty()) {
            Some(carrier) if carrier.forwarded_origin.is_empty() => Some(&carrier.caller_id),
            Some(carrier) => {
                provenance.caller_numbers().into_iter().find(|one| one.starts_with(&carrier.forwarded_origin))
            }
            None => None,
        }
    }

    /// Whether this E.164 number has called, was called, or was presented for the call, also if it was withheld.
    pub fn involves(&self, number: &str) -> bool {
        let summary = self.summary.as_deref();
        [self.from.number.as_str(), self.to.number.as_str()]
            .into_iter()
            .chain(self.provenance.iter().flat_map(|provenance| provenance.numbers()))
            .chain(self.carriers.iter().map(|carrier| carrier.caller_id.as_str()))
            .chain(summary.map(|summary| summary.timeline.dialled()))
            .chain(summary.and_then(|summary| Some(summary.from.as_ref()?.number.as_str())))
            .any(|one| one == number)
    }
}
