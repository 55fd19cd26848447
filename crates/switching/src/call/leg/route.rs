//! The target that a leg reaches, what that target has asked of the INVITE, and the targets to try after it. Each
//! demand is met once, so retries end. No demand outlasts its target, so no carrier gets another's credentials.

mod challenge;

use std::collections::VecDeque;
use std::net::SocketAddr;
use std::sync::Arc;

use crate::routing::Target;
use crate::routing::trunks::TrunkLine;

#[derive(Debug, Clone, Default)]
pub(in crate::call) struct Route {
    /// Set if the peer is a carrier.
    trunk: Option<Arc<TrunkLine>>,
    /// Other flows of the same phone, or other outbound routes.
    fallbacks: VecDeque<Target>,
    /// The `Replaces` value: the dialog at the phone that this leg replaces.
    replaces: Option<String>,
    /// Our INVITE waits until a channel is reserved in the Raft log.
    has_channel_limit: bool,
    is_intercom: bool,
    challenge: Option<challenge::Challenge>,
    features: Vec<Feature>,
}

/// Something that a target may need of the INVITE.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(in crate::call) enum Feature {
    Srtp,
    /// Tandem's own codecs instead of the other leg's.
    OwnCodecs,
    /// `Require: 100rel`.
    Reliable,
}

impl Route {
    /// The route of a leg that Tandem does not dial.
    pub(in crate::call) fn inbound(trunk: Option<Arc<TrunkLine>>, wants_srtp: bool) -> Route {
        Route { trunk, features: Vec::from_iter(wants_srtp.then_some(Feature::Srtp)), ..Route::default() }
    }

    pub(in crate::call) fn to(target: &Target) -> Route {
        Route {
            fallbacks: target.fallbacks.iter().cloned().collect(),
            replaces: target.replaces.clone(),
            has_channel_limit: target.has_channel_limit,
            is_intercom: target.is_intercom,
            ..Route::inbound(target.trunk_line.clone(), target.srtp)
        }
    }

    /// Turns to the next target, and returns it.
    pub(super) fn advance(&mut self) -> Option<Target> {
        let next = self.fallbacks.pop_front()?;
        let (trunk, fallbacks) =
            (next.trunk_line.clone().or(self.trunk.take()), std::mem::take(&mut self.fallbacks));
        *self = Route { trunk, fallbacks, is_intercom: self.is_intercom, ..Route::to(&next) };
        Some(next)
    }

    pub(super) fn trunk(&self) -> Option<&Arc<TrunkLine>> {
        self.trunk.as_ref()
    }

    pub(in crate::call) fn fallbacks(&self) -> &VecDeque<Target> {
        &self.fallbacks
    }

    pub(in crate::call) fn replaces(&self) -> Option<&str> {
        self.replaces.as_deref()
    }

    pub(in crate::call) fn has_channel_limit(&self) -> bool {
        self.has_channel_limit
    }

    /// For a caller, whose limit is known only after the leg is built.
    pub(in crate::call) fn note_channel_limit(&mut self) {
        self.has_channel_limit = true;
    }

    pub(in crate::call) fn is_intercom(&self) -> bool {
        self.is_intercom
    }

    pub(in crate::call) fn has(&self, feature: Feature) -> bool {
        self.features.contains(&feature)
    }

    /// Returns whether the INVITE has lacked the feature.
    pub(in crate::call) fn add(&mut self, feature: Feature) -> bool {
        (!self.has(feature)).then(|| self.features.push(feature)).is_some()
    }

    /// Whether the INVITE asks a phone to replace a dialog, with a linked call as the fallback.
    pub(in crate::call) fn is_replacing_at_phone(&self) -> bool {
        self.replaces.is_some() && !self.fallbacks.is_empty()
    }

    /// Rings that phone in the ordinary way instead. Returns false for any other target.
    pub(in crate::call) fn drop_replaces(&mut self) -> bool {
        self.is_replacing_at_phone().then(|| (self.replaces, self.fallbacks) = Default::default()).is_some()
    }

    /// Leaves the caller's location out for the carrier at `remote`. Returns whether the INVITE had one.
    pub(in crate::call) fn drop_location(&mut self, remote: SocketAddr) -> bool {
        let Some(line) = self.trunk.as_mut().filter(|line| line.location().is_some()) else { return false };
        Arc::make_mut(line).emergency.iter_mut().for_each(|line| line.location = None);
        // The attempt without the location that was planned for a timeout would be the same.
        self.fallbacks.retain(|next| next.flow.remote != remote || next.trunk_line != self.trunk);
        true
    }

    pub(super) fn try_first(&mut self, targets: Vec<Target>) {
        targets.into_iter().rev().for_each(|target| self.fallbacks.push_front(target));
    }

    /// Puts this trunk's further addresses after those of other trunks.
    pub(in crate::call) fn try_last(&mut self, trunk: &str) {
        self.fallbacks.make_contiguous().sort_by_key(|next| is_on(next, trunk));
    }

    pub(in crate::call) fn skip(&mut self, trunk: &str) {
        self.fallbacks.retain(|next| !is_on(next, trunk));
    }
}

fn is_on(target: &Target, trunk: &str) -> bool {
    target.trunk_line.as_ref().is_some_and(|line| line.trunk == trunk)
}
