//! A call as its parties see it.

use super::groups::Round;
use super::history::History;
use super::office::Via;
use super::time::Timer;
use crate::calls::coverage::Features;
use crate::calls::scenario::{Number, Party, Target, Tenant};

/// Identifies a call or a leg.
pub(super) type Id = u32;

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum End {
    Party(Party),
    /// The leg `other` of another call, reached directly or through a mobile's carrier.
    Link {
        other: Id,
        via: Option<Party>,
    },
    /// The caller of an originated call, until a phone answers.
    Nobody,
}

#[derive(Debug, Clone, PartialEq, Eq)]
pub(super) struct Leg {
    pub(super) id: Id,
    pub(super) end: End,
    /// The numbers by which the tenant may know the party. If there are none, any will do.
    pub(super) numbers: Vec<Target>,
    /// The same for the caller ID with which the party was called.
    pub(super) caller_ids: Vec<Target>,
    /// The party's device has put the call on hold.
    pub(super) holds: bool,
    /// Call control has put the party on hold.
    pub(super) is_held: bool,
    pub(super) is_muted: bool,
    /// The party has made an inbound call to the tenant.
    pub(super) has_called_in: bool,
    /// The extensions whose forwards led to the party.
    pub(super) forwarders: Vec<Number>,
    /// Those of them that count as on this call.
    pub(super) stands_for: Vec<Number>,
    /// The agent for whom the party takes a queue's call.
    pub(super) agent: Option<Number>,
    /// Set if the party's call may be another than [`Call::home`].
    pub(super) home: Option<Home>,
}

/// One of the calls that attended transfers have joined. Each keeps its CDRs and its place in a queue.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) struct Home {
    pub(super) id: Id,
}

impl Leg {
    pub(super) fn party(&self) -> Option<Party> {
        match self.end {
            End::Party(party) => Some(party),
            End::Link { .. } | End::Nobody => None,
        }
    }

    pub(super) fn extension(&self) -> Option<Number> {
        self.party()?.extension()
    }
}

/// A leg that has not taken the call yet.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(super) struct Ring {
    pub(super) leg: Leg,
    pub(super) history: History,
    pub(super) payer: Payer,
    pub(super) confirmation: Confirmation,
    /// When a member of a group forwards the call on no answer, and where to.
    pub(super) forward: Option<(Timer, Target)>,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Confirmation {
    None,
    /// It depends on who else rings.
    Undecided,
    Required,
    /// The party has answered, and must press 1.
    Pending(Timer),
}

/// The party that sends the call to its next target, and pays for that.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Payer {
    Caller(Number),
    Forwarder(Number),
    Transferor(Number),
    /// A call flow or a program, so any number of the tenant.
    Tenant,
}

impl Payer {
    pub(super) fn extension(self) -> Option<Number> {
        match self {
            Payer::Caller(number) | Payer::Forwarder(number) | Payer::Transferor(number) => Some(number),
            Payer::Tenant => None,
        }
    }
}

/// Why a target does not take a call. Of several reasons, the last in this list counts.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Failure {
    Unreachable,
    Loop,
    NoAnswer,
    Limit,
    Busy,
    Declined,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Mode {
    Listen,
    Whisper,
    Barge,
}

/// The caller's present or pending destination.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(super) enum Stage {
    Talking(Leg),
    /// The phones of an extension ring.
    Extension(Number),
    /// A number outside the tenant rings.
    Outside(Target),
    /// `member` counts the members of a hunt group that have had their turn.
    Group {
        number: Number,
        member: usize,
    },
    Queue {
        number: Number,
        position: Id,
        offered: Vec<Number>,
    },
    Menu(Number),
    Room(Number),
    Voicemail,
    /// A mailbox or the directory waits for keys that do not come, and then hangs up.
    Prompting,
    Parked {
        by: Option<Number>,
        is_recalling: bool,
    },
    /// A consultation call to the free parking slot.
    FreeSlot,
    /// `leg` is the agent's.
    Monitor {
        leg: Id,
        agent: Number,
        mode: Mode,
    },
    /// The phones of `from` ring for an originated call.
    Originating {
        from: Number,
        to: Target,
    },
    Over,
}

/// A transfer whose target has not answered yet.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(super) struct Transfer {
    /// The transferor's leg, until it hangs up.
    pub(super) leg: Option<Leg>,
    /// The extension to call back if the leg is gone.
    pub(super) recalls: Option<Number>,
    /// The call flow from which a program has taken the caller, with the diversions that had led there.
    pub(super) origin: Option<Box<(Stage, History)>>,
    /// The target rings for the consultation call, which may lose its node alone.
    pub(super) is_semi_attended: bool,
}

#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub(super) struct Recording {
    pub(super) is_on: bool,
    /// The last order to start or to pause.
    pub(super) requested: Option<bool>,
    /// "Once a rule has started a recording, it continues with whoever the caller is transferred to."
    pub(super) is_by_rule: bool,
}

#[derive(Debug, Clone, PartialEq, Eq)]
pub(super) struct Call {
    pub(super) id: Id,
    /// The one of the joined calls that has made the last transfer, and so reaches its target.
    pub(super) home: Home,
    pub(super) tenant: Tenant,
    /// The party that waits for the other: the caller, or the transferee.
    pub(super) caller: Leg,
    pub(super) is_answered: bool,
    pub(super) stage: Stage,
    pub(super) rings: Vec<Ring>,
    pub(super) timer: Option<Timer>,
    pub(super) failure: Failure,
    pub(super) history: History,
    pub(super) payer: Payer,
    /// The extension with forwards whose phone has redirected the call, with the history and the ring time before that.
    pub(super) redirector: Option<(Number, History, Option<Timer>)>,
    /// After a redirect, a successor may ring the extension again or its new target. This is the other of the two.
    pub(super) restart: Option<(Target, History, Payer)>,
    pub(super) round: Round,
    pub(super) via: Option<Via>,
    pub(super) transfer: Option<Transfer>,
    /// The extension whose transfer has left the caller in a call flow or a group.
    pub(super) left_by: Option<Number>,
    pub(super) recording: Recording,
    pub(super) features: Features,
}

impl Call {
    pub(super) fn peer(&self) -> Option<&Leg> {
        match &self.stage {
            Stage::Talking(peer) => Some(peer),
            _ => None,
        }
    }

    /// The caller and its peer.
    pub(super) fn parties(&self) -> impl Iterator<Item = &Leg> {
        std::iter::once(&self.caller).chain(self.peer())
    }

    pub(super) fn legs(&self) -> impl Iterator<Item = &Leg> {
        let transferor = self.transfer.as_ref().and_then(|transfer| transfer.leg.as_ref());
        self.parties().chain(transferor).chain(self.rings.iter().map(|ring| &ring.leg))
    }

    /// The other party of a conversation.
    pub(super) fn peer_of(&self, leg: Id) -> Option<&Leg> {
        self.peer().and_then(|_| self.parties().find(|other| other.id != leg))
    }

    /// Makes this party of a conversation its caller.
    pub(super) fn turn_to(&mut self, leg: Id) {
        if let Stage::Talking(peer) = &mut self.stage
            && peer.id == leg
        {
            std::mem::swap(peer, &mut self.caller);
        }
    }

    pub(super) fn party_mut(&mut self, leg: Id) -> &mut Leg {
        match &mut self.stage {
            Stage::Talking(peer) if peer.id == leg => peer,
            _ => &mut self.caller,
        }
    }

    /// Continues in another of the joined calls. The parties stay in theirs.
    pub(super) fn continue_in(&mut self, home: Option<Home>) {
        let peer = if let Stage::Talking(peer) = &mut self.stage { Some(peer) } else { None };
        let transferor = self.transfer.as_mut().and_then(|transfer| transfer.leg.as_mut());
        for leg in [Some(&mut self.caller), peer, transferor].into_iter().flatten() {
            leg.home.get_or_insert(self.home);
        }
        self.home = home.unwrap_or(self.home);
    }

    /// Continues in the call of the party that makes a transfer, or that a program transfers.
    pub(super) fn continue_with(&mut self, leg: Id) {
        let home = self.party_mut(leg).home;
        self.continue_in(home);
    }

    pub(super) fn take_ring(&mut self, leg: Id) -> Option<Ring> {
        self.rings.extract_if(.., |ring| ring.leg.id == leg).next()
    }
}
