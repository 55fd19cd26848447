//! Signalling authority: which node owns a call, and which SIP messages a node may send for it. The sender checks these
//! rules immediately before the system call.
//!
//! A node without a lease is *fenced*: it sends no requests, and no final responses except 503 and the 200 to a BYE.
//! Emergency calls made without a quorum are exempt: they are not replicated, so no other node ever signals for them. A
//! blocked message is dropped as on a lossy link. Its sender retransmits it, or has given up by the time the node has a
//! lease again.
//!
//! A request's CSeq identifies its call epoch, because each epoch has its own block of numbers. An ACK or CANCEL has
//! the CSeq of an INVITE, possibly a previous owner's, and a response has the phone's, so these need only the lease.

use tandem_sip::header::Header;
use tandem_sip::message::Message;
use tandem_state::{CallEpoch, LegId, NodeEpoch, NodeId, State};

use crate::call::{self, Call};
use crate::context::Lease;
use crate::endpoint::dialog::DialogId;

/// The leg and call epoch of an outgoing request, read from its Via branch and CSeq.
#[derive(Debug, PartialEq, Eq)]
pub struct Asked {
    pub leg: LegId,
    /// The call epoch in which the request was created.
    pub epoch: CallEpoch,
}

/// The node that handles a message in this dialog: the call's owner or, if the call is not in the replicated state, the
/// member that generated the dialog ID. In the latter case a request is not routed to a node without a lease, which has
/// lost all its calls and might not respond.
pub fn owner_of(view: &State, dialog: DialogId, is_request: bool) -> Option<NodeId> {
    view.call_of(dialog.into()).map(|call| call.owner).or_else(|| {
        let drawer = dialog.drawn_by();
        let stands = view.nodes.leases.get(&drawer).is_some_and(|lease| lease.stands);
        (view.nodes.records.contains_key(&drawer) && (stands || !is_request)).then_some(drawer)
    })
}

/// Whether the call has a later epoch than the request. False for a call that is not in the replicated state.
pub fn is_outdated(view: &State, asked: &Asked) -> bool {
    view.call_of(asked.leg).is_some_and(|call| asked.epoch < call.epoch)
}

/// Whether an INVITE that another node relayed `under` a lease is stale because that lease has since ended, as after a
/// network partition. Its leg may not be in the replicated state, so [`is_outdated`] alone would let it ring a phone
/// for a call that no longer exists.
pub fn is_stale_invite(view: &State, from: NodeId, under: NodeEpoch, message: &[u8]) -> bool {
    let has_ended = view.nodes.records.get(&from).is_some_and(|node| node.epoch > under);
    has_ended && message.starts_with(b"INVITE ") && !may_be_said_without(message)
}

/// Whether a request of this or an earlier call epoch is blocked because the call is frozen for a handover. Requests of
/// the next owner pass, since they may use a flow of this node before it has applied the move.
pub fn is_held_back(call: &Call, asked: &Asked) -> bool {
    call.is_frozen() && asked.epoch <= call.epoch()
}

/// The origin of an outgoing request that opens or belongs to a call's dialog. `None` for ACK, CANCEL and responses.
pub fn asked(message: &[u8]) -> Option<Asked> {
    if message.starts_with(b"SIP/2.0 ") || message.starts_with(b"ACK ") || message.starts_with(b"CANCEL ") {
        return None;
    }
    let via = header(message, Header::Via)?;
    let branch = parameter(via, "branch=")?;
    let number = header(message, Header::CSeq)?.split_whitespace().next()?.parse().ok()?;
    Some(Asked { leg: DialogId::of_branch(branch)?.into(), epoch: call::epoch_of_cseq(number) })
}

/// The first value of a header that Tandem wrote itself, and that therefore has its full name and is on one line.
fn header<'a>(message: &'a [u8], name: Header<'_>) -> Option<&'a str> {
    let mut lines = message.split(|byte| *byte == b'\n').take_while(|line| !line.trim_ascii().is_empty());
    let value = lines.find_map(|line| {
        let (found, value) = line.split_at_checked(name.as_str().len())?;
        found.eq_ignore_ascii_case(name.as_str().as_bytes()).then_some(value)?.strip_prefix(b":")
    });
    std::str::from_utf8(value?).ok().map(str::trim)
}

/// Whether a node may still send a message of a call that it owned `under` a lease. A node with a later lease has lost
/// all its calls, except unreplicated emergency calls.
pub fn is_still_its(lease: Lease, under: NodeEpoch, message: &Message) -> bool {
    lease.is_of(under) || DialogId::spoken_in(message).is_some_and(DialogId::is_alone)
}

/// Whether a fenced node may send this message: a provisional response, 503, the 200 to a BYE, or any message of an
/// unreplicated emergency call.
pub fn may_be_said_without(message: &[u8]) -> bool {
    is_said_alone(message).unwrap_or(false) || is_no_news(message)
}

/// `None` if the message names no local dialog. Challenges pass, because an emergency caller is authenticated too.
fn is_said_alone(message: &[u8]) -> Option<bool> {
    if message.starts_with(b"SIP/2.0 401") || message.starts_with(b"SIP/2.0 407") {
        return Some(true);
    }
    let dialog = match message.starts_with(b"SIP/2.0 ") {
        true => DialogId::of_tag(parameter(header(message, Header::To)?, "tag=")?),
        false => DialogId::of_branch(parameter(header(message, Header::Via)?, "branch=")?),
    };
    Some(dialog?.is_alone())
}

fn parameter<'a>(value: &'a str, name: &str) -> Option<&'a str> {
    value.split(';').find_map(|part| part.trim().strip_prefix(name))
}

fn is_no_news(message: &[u8]) -> bool {
    let Some(status) = message.strip_prefix(b"SIP/2.0 ").and_then(|rest| rest.first_chunk::<3>()) else {
        return false;
    };
    match status {
        [b'1', ..] | b"503" => true,
        b"200" => header(message, Header::CSeq).is_some_and(|cseq| cseq.ends_with(" BYE")),
        _ => false,
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::fixture;
    use tandem_state::{CallId, LeaseRecord, NodeRecord};

    fn response(status: &str, method: &str) -> Vec<u8> {
        format!("SIP/2.0 {status} X\r\nVia: SIP/2.0/UDP a;branch=z9hG4bK1\r\nCSeq: 7 {method}\r\n\r\nCSeq: 1 BYE\r\n").into()
    }

    fn request(method: &str, branch: &str, cseq: u32) -> Vec<u8> {
        format!("{method} sip:101@192.0.2.1 SIP/2.0\r\nVia: SIP/2.0/UDP 198.51.100.1:5060;branch={branch};rport\r\nCSeq: {cseq} {method}\r\n\r\n").into()
    }

    #[test]
    fn without_a_lease_nothing_is_said_but_503_what_is_provisional_and_goodbye_to_who_hung_up() {
        for (status, method) in [("100", "INVITE"), ("183", "INVITE"), ("503", "REGISTER"), ("200", "BYE")] {
            assert!(may_be_said_without(&response(status, method)), "{status} {method}");
        }
        for (status, method) in [("200", "INVITE"), ("200", "OPTIONS"), ("486", "INVITE"), ("481", "BYE")] {
            assert!(!may_be_said_without(&response(status, method)), "{status} {method}");
        }
        for other in [
            &b"BYE sip:a@b SIP/2.0\r\n\r\n"[..],
            b"ACK sip:a SIP/2.0\r\n\r\n",
            b"",
            b"\x00\x01\x02\x03",
            b"SIP/2.0 2",
        ] {
            assert!(!may_be_said_without(other));
        }
    }

    #[test]
    fn all_is_said_in_a_call_for_help_that_no_log_knows() {
        let drawn = DialogId((1 << 64) | 7);
        for (dialog, may) in [(drawn, false), (drawn.alone(), true)] {
            let said = format!("SIP/2.0 200 OK\r\nTo: <sip:112@a>;tag={dialog}\r\nCSeq: 7 INVITE\r\n\r\n");
            assert_eq!(may_be_said_without(said.as_bytes()), may);
            assert_eq!(may_be_said_without(&request("INVITE", &dialog.branch(1, ""), 1)), may);
            assert_eq!((dialog.drawn_by(), dialog.among_others().is_alone()), (NodeId(1), false));
        }
        assert!(may_be_said_without(&response("407", "INVITE")), "an emergency caller is challenged too");
    }

    #[test]
    fn a_request_tells_its_leg_and_its_ownership() {
        let leg = LegId(0xb0);
        let branch = format!("z9hG4bK{leg}-20001");
        for method in ["INVITE", "BYE", "INFO", "UPDATE"] {
            let told = asked(&request(method, &branch, 131_073));
            assert_eq!(told, Some(Asked { leg, epoch: CallEpoch(2) }), "{method}");
        }
        for method in ["ACK", "CANCEL"] {
            assert_eq!(asked(&request(method, &branch, 131_073)), None, "{method}");
        }
        assert_eq!(asked(&request("OPTIONS", "z9hG4bKquestion", 1)), None);
        assert_eq!(asked(&response("200", "INVITE")), None);
        for broken in [&b""[..], b"BYE", b"BYE sip:a SIP/2.0\r\nVia\r\nCSeq: x\r\n\r\n", b"\xff\n\xff"] {
            assert_eq!(asked(broken), None);
        }
    }

    #[test]
    fn what_a_former_owner_said_is_known_by_its_number() {
        let branch = format!("z9hG4bK{}-20001", LegId(0xb0));
        let epoch = |epoch: u32| asked(&request("BYE", &branch, epoch * 65_536 + 7)).map(|asked| asked.epoch);
        assert_eq!([1, 2, 3].map(epoch), [1, 2, 3].map(|n| Some(CallEpoch(n))));
    }

    #[test]
    fn a_request_of_a_former_ownership_is_outdated_and_one_of_a_call_that_is_not_known_is_not() {
        let mut view = State::default();
        let (leg, id) = (LegId(0xb0), CallId(1));
        let asked = |epoch| Asked { leg, epoch: CallEpoch(epoch) };
        assert!(!is_outdated(&view, &asked(1)));
        fixture::add_call(&mut view, id, leg, NodeId(2), CallEpoch(2));
        assert!(is_outdated(&view, &asked(1)));
        assert!(!is_outdated(&view, &asked(2)));
        assert!(!is_outdated(&view, &asked(3)), "this node may lag behind the current owner");
    }

    /// A cluster of nodes 1 and 2 without calls.
    fn members(stands: impl Fn(u64) -> bool) -> State {
        let mut state = State::default();
        for id in [1, 2] {
            state.nodes.records.insert(NodeId(id), NodeRecord { id: NodeId(id), ..record() });
            let lease = LeaseRecord { stands: stands(id), ..LeaseRecord::default() };
            state.nodes.leases.insert(NodeId(id), lease);
        }
        state
    }

    fn record() -> NodeRecord {
        NodeRecord {
            id: NodeId(1),
            name: String::new(),
            site: String::new(),
            role: tandem_state::Role::Full,
            incarnation: tandem_state::Incarnation(1),
            epoch: tandem_state::NodeEpoch(1),
            cluster_address: String::new(),
            sip_advertise: String::new(),
            api_url: String::new(),
            version: String::new(),
            apply_version: 2,
            draining: false,
            drain_reason: String::new(),
        }
    }

    /// The nodes that get a request and a response in a dialog whose ID `node` generated.
    fn owners(view: &State, node: u64) -> [Option<NodeId>; 2] {
        let dialog = DialogId((u128::from(node) << 64) | 7);
        [true, false].map(|is_request| owner_of(view, dialog, is_request))
    }

    #[test]
    fn what_no_call_in_the_log_is_of_goes_to_the_member_that_drew_the_leg() {
        let view = members(|_| true);
        assert_eq!((owners(&view, 2), owners(&view, 3)), ([Some(NodeId(2)); 2], [None; 2]));
    }

    #[test]
    fn a_request_for_a_call_that_went_down_with_its_node_is_answered_where_it_came() {
        let view = members(|id| id == 1);
        assert_eq!(owners(&view, 2), [None, Some(NodeId(2))]);
    }

    #[test]
    fn an_invite_that_waited_in_a_cut_link_rings_nobody_once_its_lease_has_ended() {
        let mut view = members(|_| true);
        view.nodes.records.get_mut(&NodeId(1)).unwrap().epoch = NodeEpoch(2);
        let is_stale = |method, dialog: DialogId, under| {
            is_stale_invite(&view, NodeId(1), NodeEpoch(under), &request(method, &dialog.branch(1, ""), 1))
        };
        let dialog = DialogId((1 << 64) | 7);
        assert_eq!([1, 2, 3].map(|under| is_stale("INVITE", dialog, under)), [true, false, false]);
        assert!(!is_stale("BYE", dialog, 1) && !is_stale("INVITE", dialog.alone(), 1));
    }
}
