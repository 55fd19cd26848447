//! Everything that can happen to a call, and everything that it can ask for.

use std::net::SocketAddr;

use tandem_callflow::{Answer, Event, Fax, Question, Standing, Turn};
use tandem_media::plan::{EndId, MediaPlan};
use tandem_sip::message::Message;
use tandem_sip::method::Method;
use tandem_sip::transaction::ServerKey;
use tandem_state::config::Taken;
use tandem_state::event::TapeStep;
use tandem_state::{CallEpoch, Cause, Command, Flow, LegId, NodeEpoch, NodeId, Quality, Refusal, Reply};

use super::{Handshake, Heard, Joiner, Sought, Wanted, Way};
use crate::features::Request;

/// Everything that can happen to a call.
#[derive(Debug, Clone)]
pub enum Input {
    /// The caller's CANCEL (RFC 3261 section 9.2); the transaction layer has answered it.
    Cancelled,
    /// The caller's connection is gone, and with it the INVITE.
    CallerGone,
    /// A request inside a leg's dialog (section 12.2.2).
    Request {
        /// Whose dialog.
        leg: LegId,
        /// Its server transaction.
        key: ServerKey,
        /// The request.
        message: Message,
        /// How it came.
        flow: Flow,
    },
    /// An ACK to a 2xx (section 13.2.2.4); it has no transaction.
    Acknowledged {
        /// Whose dialog.
        leg: LegId,
        /// The ACK.
        message: Message,
    },
    /// A response to a request of ours, retransmitted 2xx to INVITE too (RFC 6026).
    Response {
        /// Whose dialog.
        leg: LegId,
        /// The response.
        message: Message,
    },
    /// A request of ours got no final response (section 8.1.3.1).
    Unanswered {
        /// Whose dialog.
        leg: LegId,
        /// Of which request.
        method: Method,
        /// And its CSeq number.
        cseq: u32,
    },
    /// What became of a proposal; `None` when that is not known and the node gave up asking.
    Proposed {
        /// Which.
        what: Proposal,
        /// How it was answered.
        outcome: Option<Result<Reply, Refusal>>,
    },
    /// What [`Chore::OpenEnds`] asked for, as far as there were any: each with our RTP address.
    Ends(Vec<(EndId, SocketAddr)>),
    /// The phones that [`Chore::Seek`] asked for.
    Found(Vec<Sought>),
    /// Somebody takes the call by an INVITE of his own.
    Joined(Box<Joiner>),
    /// Somebody pressed 0 to 9, `*`, `#` or A to D.
    Pressed {
        /// By his end of the media session.
        end: EndId,
        /// Which.
        digit: char,
    },
    /// All of this clip was played.
    Played(u32),
    /// The fax machines have agreed on a modem, by sound (DCS of ITU-T T.30).
    FaxAgreed,
    /// No media on any leg for the configured time.
    MediaSilent {
        /// For how long.
        since_ms: u64,
    },
    /// The party at this end accepted the re-INVITE of a takeover, and sends no RTP here.
    Unheard(EndId),
    /// One side alone has sent none for a while.
    EndSilent {
        /// By its end of the media session.
        end: EndId,
        /// For how long.
        since_ms: u64,
    },
    /// A browser has agreed on keys.
    Handshake {
        /// By its end of the media session.
        end: EndId,
        /// Who it is, and which.
        handshake: Handshake,
    },
    /// What a server says to [`Chore::Question`].
    ServerAnswered {
        /// To which.
        number: u32,
        /// This.
        answer: Answer,
    },
    /// The ids of the messages that [`Request::ListVoicemail`] asked for, new ones first.
    Mailbox(Vec<String>),
    /// How the caller stands in the queue that [`Request::QueueStatus`] asked for; `None`: it is no more.
    Standing(Option<Standing>),
    /// What the log says of him there.
    Turn(Turn),
    /// For the step of its callflow: what that has asked for, or what the log says.
    Told(Event),
    /// Whether the log wants the call recorded.
    Taped(TapeStep),
    /// A supervisor hears the call; `None`: nobody does any more.
    Heard(Option<Heard>),
    /// All who are in the caller's room meet at this node.
    Meet {
        /// Which.
        at: NodeId,
    },
    /// Media figures, asked for by [`Chore::CloseMedia`].
    MediaFigures(Quality),
    /// An operator, a tenant admin or the node itself ends the call.
    HangUp(Cause),
    /// The log ended the call without this node, whose lease had run out, or gave it to another: it is no longer this node's
    /// to speak for.
    Lost,
    /// The node has a lease of this epoch. What was asked under an earlier one has no answer any more.
    Leased {
        /// The epoch.
        epoch: NodeEpoch,
    },
    /// Hand the call over to this node.
    Move {
        /// Which.
        to: NodeId,
    },
    /// The node that held a leg's flow is lost; its phone may be reached by these ways.
    FlowLost {
        /// Whose.
        leg: LegId,
        /// The best first; may be none.
        ways: Vec<Way>,
    },
    /// The phone of a leg that was taken over, or lost its flow, has come back by another way.
    Reachable {
        /// Whose.
        leg: LegId,
        /// This one.
        way: Way,
    },
    /// The fault switch of test builds.
    #[cfg(feature = "faults")]
    Fault,
}

/// Everything that a call can ask for.
#[derive(Debug, Clone, PartialEq)]
pub enum Output {
    /// Answer a server transaction.
    Respond {
        /// Which.
        key: ServerKey,
        /// With what; a 2xx to INVITE may be given again (RFC 6026 section 7.1).
        message: Message,
    },
    /// Open a client transaction.
    Request {
        /// The request; its branch names the leg.
        message: Message,
        /// By which way.
        flow: Flow,
    },
    /// The call's new owner answers these.
    PassOn {
        /// Each with its server transaction here, which ends.
        requests: Vec<(ServerKey, Message, Flow)>,
    },
    /// By the log's word the call is another's: nothing more is asked or answered in its dialogs.
    Abandon,
    /// Take over the server transaction that this INVITE opened at another node; [`Output::Respond`] answers it.
    Adopt {
        /// As it came.
        invite: Message,
        /// The way to its sender.
        flow: Flow,
    },
    /// Requests for this leg come here from now on.
    Listen(LegId),
    /// This is for the node, and no concern of the endpoint.
    Do(Chore),
}

/// What a call asks of its node besides the endpoint.
#[derive(Debug, Clone, PartialEq)]
pub enum Chore {
    /// Send without a transaction: the ACK to a 2xx.
    Send {
        /// The message.
        message: Message,
        /// By which way.
        flow: Flow,
    },
    /// Put to the log, and answer with [`Input::Proposed`].
    Propose {
        /// For the answer.
        what: Proposal,
        /// The command.
        command: Box<Command>,
    },
    /// Open so many more ends of the media session, and answer with [`Input::Ends`].
    OpenEnds(usize),
    /// Find these phones, and answer with [`Input::Found`].
    Seek(Box<Wanted>),
    /// Pass this to [`crate::features::handle`], and carry out its response.
    Feature(Request),
    /// A machine speaks to the caller's, by the wire of the next plan; answered with [`Event::Faxed`].
    Fax(Fax),
    /// Put a plan in force.
    SetMedia(MediaPlan),
    /// The pieces of this recording, which the next plan begins, are of this.
    Record {
        /// As the plan names it.
        recording: u128,
        /// Of the call: another node may have begun it.
        epoch: CallEpoch,
        /// As far as it is known before its end.
        taken: Box<Taken>,
    },
    /// The recording [`name_of`] the call, which the next plan begins, is what its caller is called.
    RecordName,
    /// Ask a server, and answer with [`Input::ServerAnswered`].
    Question {
        /// Counts them.
        number: u32,
        /// This.
        question: Box<Question>,
    },
    /// All of it was said; its last pieces are on their way.
    Recorded(u128),
    /// Close the media session, and answer with [`Input::MediaFigures`].
    CloseMedia,
    /// Close the media session in a moment, and ask for no figures: the call's new owner is telling the phones.
    LeaveMedia,
    /// The call was to end for this, and nothing in the log says so: it is the new owner's to carry out.
    PassOnHangUp(Cause),
    /// Nobody at this address of a carrier's takes calls: others are tried first for a while.
    Avoid(SocketAddr),
    /// And no more.
    Forget(LegId),
}

impl From<Chore> for Output {
    fn from(chore: Chore) -> Output {
        Output::Do(chore)
    }
}

impl From<Request> for Output {
    fn from(request: Request) -> Output {
        Output::Do(Chore::Feature(request))
    }
}

/// Which of a call's proposals.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Proposal {
    /// The call itself.
    Create,
    /// It rings; nothing waits for it.
    Note,
    /// What has become of it; nothing waits for it.
    Shape,
    /// The answer, before the caller's 200.
    Answer,
    /// A hold or resume, before its 200.
    Exchange,
    /// To be another node's.
    Move,
    /// Money for those who are to be rung.
    Pay,
    /// The same for a longer talk.
    Stretch,
    /// The end, with its CDRs.
    End,
}
