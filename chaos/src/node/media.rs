//! The RTP ports and the media plan of one call. No audio flows: a simulation follows single packets through the plans.

use std::collections::{BTreeMap, BTreeSet};
use std::net::SocketAddr;

use tandem_media::plan::{EndId, MediaPlan};
use tandem_media::relay::ENDS_MAX;

#[derive(Debug, Clone)]
pub(crate) struct Session {
    first: SocketAddr,
    pub(super) ends: usize,
    pub(crate) plan: MediaPlan,
    /// The recordings that the node stores. It discards the audio of others.
    pub(crate) recordings: BTreeSet<u128>,
    /// How many digits each end has generated.
    pub(crate) digits: BTreeMap<EndId, u32>,
}

impl Session {
    pub(super) fn new(first: SocketAddr, ends: usize) -> Session {
        let (plan, recordings, digits) = Default::default();
        Session { first, ends, plan, recordings, digits }
    }

    pub(crate) fn address(&self, end: EndId) -> SocketAddr {
        SocketAddr::new(self.first.ip(), self.first.port() + 2 * u16::try_from(end.0).unwrap_or(0))
    }

    pub(super) fn addresses(&self) -> Vec<SocketAddr> {
        (0..).map(|end| self.address(EndId(end))).take(self.ends).collect()
    }

    /// The end that would be opened after this many others.
    pub(super) fn end_after(&self, others: usize) -> Option<(EndId, SocketAddr)> {
        let end = EndId(u32::try_from(self.ends + others).ok().filter(|_| self.ends + others < ENDS_MAX)?);
        Some((end, self.address(end)))
    }

    pub(super) fn open_end(&mut self) -> Option<(EndId, SocketAddr)> {
        self.end_after(0).inspect(|_| self.ends += 1)
    }

    pub(super) fn close(&mut self) {
        (self.plan, self.ends) = (MediaPlan::default(), 0);
    }
}
