//! Selects the parties of a call that an action applies to.

use tandem_api_core::problem::Problem;
use tandem_state::calls::{ControlAction, ControlRefusal};
use tandem_state::config::Extension;
use tandem_state::{LegRecord, message};

use super::order::ControlledCall;

/// The default party of an action, as seen from the tenant's extension in the call. A user can choose no other.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Side {
    Own,
    Other,
    All,
}

impl ControlledCall {
    /// The legs that the action applies to: that of `party`, or else those of the default side.
    pub(super) fn parties(
        &self,
        side: Side,
        party: Option<&str>,
        action: &ControlAction,
    ) -> Result<Vec<&LegRecord>, Problem> {
        let connected = self.connected_legs()?;
        let is_user = self.session.only_extension().is_some();
        let allowed = if is_user { self.users_parties(&connected, side)? } else { connected.clone() };
        let is_undo = matches!(
            action,
            ControlAction::Hold(false) | ControlAction::Mute(false) | ControlAction::Play(None)
        );
        match party {
            Some(party) => named(&connected, &allowed, party).map(|leg| vec![leg]),
            None if allowed.len() == 1 || side == Side::All || is_undo => Ok(allowed),
            None => self.default_parties(&connected, side),
        }
    }

    /// The extension that talks on this leg, if the party is one.
    pub(super) fn extension_at(&self, leg: &LegRecord) -> Option<&Extension> {
        self.view().extension(self.tenant(), &leg.party.number).filter(|_| leg.is_own_party())
    }

    fn connected_legs(&self) -> Result<Vec<&LegRecord>, Problem> {
        let legs: Vec<_> =
            self.call.bridge.keys().filter_map(|leg| self.view().calls.legs().get(leg)).collect();
        if legs.is_empty() {
            Err(Problem::conflict(ControlRefusal::NotAnswered.to_string()))
        } else {
            Ok(legs)
        }
    }

    /// The leg of the requester's own extension.
    fn own_leg<'a>(&self, legs: &[&'a LegRecord]) -> Option<&'a LegRecord> {
        let own = &self.session.identity.extension;
        let is_own_tenant = self.session.identity.owner == self.tenant();
        let is_own = |leg: &&LegRecord| self.extension_at(leg).is_some_and(|one| one.number == *own);
        legs.iter().copied().find(is_own).filter(|_| is_own_tenant)
    }

    fn users_parties<'a>(&self, legs: &[&'a LegRecord], side: Side) -> Result<Vec<&'a LegRecord>, Problem> {
        let own = self.own_leg(legs).ok_or_else(|| {
            Problem::forbidden(message!(not_in_call, "your extension is not connected in this call"))
        })?;
        let parties = on_side(legs, own, side);
        if parties.is_empty() {
            Err(Problem::conflict(message!(not_in_call, "the call has no other party")))
        } else {
            Ok(parties)
        }
    }

    fn default_parties<'a>(&self, legs: &[&'a LegRecord], side: Side) -> Result<Vec<&'a LegRecord>, Problem> {
        let extensions: Vec<_> =
            legs.iter().copied().filter(|leg| self.extension_at(leg).is_some()).collect();
        let only_extension = extensions.first().copied().filter(|_| extensions.len() == 1);
        let own = self.own_leg(legs).or(only_extension);
        let own =
            own.ok_or_else(|| Problem::invalid("party", format!("name the party: {}", numbers(legs))))?;
        Ok(on_side(legs, own, side))
    }
}

fn on_side<'a>(legs: &[&'a LegRecord], own: &LegRecord, side: Side) -> Vec<&'a LegRecord> {
    legs.iter()
        .copied()
        .filter(|leg| side == Side::All || (leg.id == own.id) == (side == Side::Own))
        .collect()
}

fn named<'a>(
    connected: &[&LegRecord],
    allowed: &[&'a LegRecord],
    party: &str,
) -> Result<&'a LegRecord, Problem> {
    let is_named = |leg: &LegRecord| leg.party.number == party || leg.id.to_string() == party;
    match allowed.iter().copied().find(|leg| is_named(leg)) {
        Some(leg) => Ok(leg),
        None if connected.iter().any(|leg| is_named(leg)) => {
            Err(Problem::forbidden(format!("you can apply this action only to {}", numbers(allowed))))
        }
        None => Err(Problem::invalid(
            "party",
            message!(not_found, "no such party in the call; name {}", numbers(connected)),
        )),
    }
}

fn numbers(legs: &[&LegRecord]) -> String {
    legs.iter().map(|leg| leg.party.number.as_str()).collect::<Vec<_>>().join(" or ")
}
