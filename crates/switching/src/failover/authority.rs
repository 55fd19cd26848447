//! Signalling authority: which node owns a call, and which SIP messages a node may send for it. The sender checks these
//! rules immediately before the system call.
//!
//! A node without a lease is *fenced*: it sends no requests, and no final responses except 503 and the 200 to a BYE.
//! Calls that began without a quorum are exempt: they are not replicated, so no other node ever signals for them.
//! Other emergency calls may send what connects them, but nothing that could break a successor's copy of the call. A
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
pub struct RequestOrigin {
    pub leg: LegId,
    /// The call epoch in which the request was created.
    pub epoch: CallEpoch,
    /// The CSeq number, if the request is an INVITE.
    pub invite_cseq: Option<u32>,
}

/// The node that handles a message in this dialog: the call's owner or, if the call is not in the replicated state, the
/// member that generated the dialog ID. In the latter case a request is not routed to a node without a lease, which has
/// lost all its calls and might not respond.
pub fn owner_of(view: &State, dialog: DialogId, is_request: bool) -> Option<NodeId> {
    view.calls.call_of(dialog.into()).map(|call| call.owner).or_else(|| {
        let origin_node = dialog.origin_node();
        let is_live = view.nodes.leases().get(&origin_node).is_some_and(|lease| lease.is_active);
        (view.nodes.records().contains_key(&origin_node) && (is_live || !is_request)).then_some(origin_node)
    })
}

/// Whether the call has a later epoch than the request. False for a call that is not in the replicated state.
pub fn is_outdated(view: &State, request_origin: &RequestOrigin) -> bool {
    view.calls.call_of(request_origin.leg).is_some_and(|call| request_origin.epoch < call.epoch)
}

/// Whether an INVITE that another node relayed `under` a lease is stale because that lease has since ended, as after a
/// network partition. Its leg may not be in the replicated state, so [`is_outdated`] alone would let it ring a phone
/// for a call that no longer exists.
pub fn is_stale_invite(view: &State, from: NodeId, under: NodeEpoch, message: &[u8]) -> bool {
    let has_ended = view.nodes.records().get(&from).is_some_and(|node| node.epoch > under);
    has_ended && message.starts_with(b"INVITE ") && !may_send_while_fenced(message)
}

/// Whether a request of this or an earlier call epoch is blocked because the call is frozen for a handover. Requests of
/// the next owner pass, since they may use a flow of this node before it has applied the move.
pub fn is_blocked_by_handover(call: &Call, request_origin: &RequestOrigin) -> bool {
    call.is_frozen() && request_origin.epoch <= call.epoch()
}

/// The origin of an outgoing request that opens or belongs to a call's dialog. `None` for ACK, CANCEL and responses.
pub fn request_origin(message: &[u8]) -> Option<RequestOrigin> {
    if message.starts_with(b"SIP/2.0 ") || message.starts_with(b"ACK ") || message.starts_with(b"CANCEL ") {
        return None;
    }
    let via = header(message, Header::Via)?;
    let leg = DialogId::of_branch(parameter(via, "branch=")?)?.into();
    let number = header(message, Header::CSeq)?.split_whitespace().next()?.parse().ok()?;
    let invite_cseq = message.starts_with(b"INVITE ").then_some(number);
    Some(RequestOrigin { leg, epoch: call::epoch_of_cseq(number), invite_cseq })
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
/// all its calls, except emergency calls that it connected by itself.
pub fn may_send_under_lease(lease: Lease, under: NodeEpoch, message: &Message) -> bool {
    lease.is_current(under) || DialogId::of_outgoing(message).is_some_and(DialogId::outlasts_lease)
}

/// Whether a fenced node may send this message: a provisional response, 503, the 200 to a BYE, any message of an
/// unreplicated call, or one that connects another emergency call. Challenges pass, because an emergency
/// caller is authenticated too.
pub fn may_send_while_fenced(message: &[u8]) -> bool {
    let is_challenge = message.starts_with(b"SIP/2.0 401") || message.starts_with(b"SIP/2.0 407");
    let is_exempt = |dialog: DialogId| {
        dialog.is_unreplicated() || (dialog.outlasts_lease() && is_safe_beside_successor(message))
    };
    is_challenge || dialog_of(message).is_some_and(is_exempt) || is_harmless_response(message)
}

/// Whether a node in survival mode may send this message. It also serves registrations, pings and keep-alives, which
/// name no dialog. It never acts on a dialog of the log.
pub fn may_send_in_survival(message: &[u8]) -> bool {
    dialog_of(message).is_none() || may_send_while_fenced(message)
}

/// The local dialog that an outgoing message names.
fn dialog_of(message: &[u8]) -> Option<DialogId> {
    match message.starts_with(b"SIP/2.0 ") {
        true => DialogId::of_tag(parameter(header(message, Header::To)?, "tag=")?),
        false => DialogId::of_branch(parameter(header(message, Header::Via)?, "branch=")?),
    }
}

/// Whether a message sets a call up, or passes on a party's own hangup. An error response, a re-INVITE or a BYE after a
/// timeout could end a call that another node has taken over.
fn is_safe_beside_successor(message: &[u8]) -> bool {
    if message.starts_with(b"INVITE ") {
        return header(message, Header::To).is_some_and(|to| parameter(to, "tag=").is_none());
    }
    if message.starts_with(b"BYE ") {
        return header(message, Header::Reason).and_then(|reason| parameter(reason, "cause=")) == Some("16");
    }
    ["SIP/2.0 200", "ACK ", "PRACK ", "CANCEL "].iter().any(|start| message.starts_with(start.as_bytes()))
}

fn parameter<'a>(value: &'a str, name: &str) -> Option<&'a str> {
    value.split(';').find_map(|part| part.trim().strip_prefix(name))
}

fn is_harmless_response(message: &[u8]) -> bool {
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
        format!(
            "SIP/2.0 {status} X\r\nVia: SIP/2.0/UDP a;branch=z9hG4bK1\r\nCSeq: 7 {method}\r\n\r\n\
            CSeq: 1 BYE\r\n"
        )
        .into()
    }

    fn request(method: &str, branch: &str, cseq: u32) -> Vec<u8> {
        format!("{method} sip:101@192.0.2.1 SIP/2.0\r\nVia: SIP/2.0/UDP 198.51.100.1:5060;branch={branch};rport\r\n\
            CSeq: {cseq} {method}\r\n\r\n").into()
    }

    #[test]
    fn a_fenced_node_sends_only_503_provisional_responses_and_200_to_bye() {
        for (status, method) in [("100", "INVITE"), ("183", "INVITE"), ("503", "REGISTER"), ("200", "BYE")] {
            assert!(may_send_while_fenced(&response(status, method)), "{status} {method}");
        }
        for (status, method) in [("200", "INVITE"), ("200", "OPTIONS"), ("486", "INVITE"), ("481", "BYE")] {
            assert!(!may_send_while_fenced(&response(status, method)), "{status} {method}");
        }
        for other in [
            &b"BYE sip:a@b SIP/2.0\r\n\r\n"[..],
            b"ACK sip:a SIP/2.0\r\n\r\n",
            b"",
            b"\x00\x01\x02\x03",
            b"SIP/2.0 2",
        ] {
            assert!(!may_send_while_fenced(other));
        }
    }

    #[test]
    fn a_fenced_node_may_send_anything_in_an_unreplicated_emergency_call() {
        let generated = DialogId((1 << 64) | 7);
        for (dialog, may) in [(generated, false), (generated.unreplicated(), true)] {
            let ok_response =
                format!("SIP/2.0 200 OK\r\nTo: <sip:112@a>;tag={dialog}\r\nCSeq: 7 INVITE\r\n\r\n");
            assert_eq!(may_send_while_fenced(ok_response.as_bytes()), may);
            assert_eq!(may_send_while_fenced(&request("INVITE", &dialog.branch(1, ""), 1)), may);
            assert_eq!((dialog.origin_node(), dialog.replicated().is_unreplicated()), (NodeId(1), false));
        }
        assert!(may_send_while_fenced(&response("407", "INVITE")), "an emergency caller is challenged too");
    }

    #[test]
    fn survival_mode_adds_registrations_and_pings_but_nothing_in_a_dialog_of_the_log() {
        let logged = DialogId((1 << 64) | 7);
        for (dialog, may) in [(logged, false), (logged.lone(), true), (logged.lone().emergency(), true)] {
            let ok = format!("SIP/2.0 200 OK\r\nTo: <sip:1@a>;tag={dialog}\r\nCSeq: 7 INVITE\r\n\r\n");
            assert_eq!(may_send_in_survival(ok.as_bytes()), may);
            for method in ["INVITE", "BYE", "CANCEL", "ACK", "NOTIFY"] {
                assert_eq!(may_send_in_survival(&request(method, &dialog.branch(1, ""), 1)), may, "{method}");
            }
        }
        assert!(may_send_in_survival(&response("200", "REGISTER")));
        assert!(may_send_in_survival(&request("OPTIONS", "z9hG4bKping", 1)));
    }

    #[test]
    fn a_fenced_node_connects_a_replicated_emergency_call_but_does_not_fail_it() {
        let dialog = DialogId((1 << 64) | 7).emergency();
        let may_send = |start: &str, more: &str| {
            let text =
                format!("{start}\r\nVia: SIP/2.0/UDP a;branch={}\r\n{more}\r\n\r\n", dialog.branch(1, ""));
            may_send_while_fenced(text.as_bytes())
        };
        let tagged = format!("To: <sip:112@a>;tag={dialog}");
        for start in ["SIP/2.0 200 OK", "ACK sip:a SIP/2.0", "PRACK sip:a SIP/2.0", "CANCEL sip:a SIP/2.0"] {
            assert!(may_send(start, &tagged), "{start}");
        }
        for start in ["SIP/2.0 480 X", "INVITE sip:a SIP/2.0", "UPDATE sip:a SIP/2.0"] {
            assert!(!may_send(start, &tagged), "{start}");
        }
        assert!(may_send("INVITE sip:a SIP/2.0", "To: <sip:112@a>"), "the next carrier is tried");
        assert!(may_send("BYE sip:a SIP/2.0", "Reason: Q.850;cause=16"));
        assert!(!may_send("BYE sip:a SIP/2.0", "Reason: Q.850;cause=102;text=\"No media\""));
        assert!(!dialog.is_unreplicated() && !dialog.replicated().outlasts_lease());
    }

    #[test]
    fn a_request_encodes_its_leg_and_call_epoch() {
        let leg = LegId(0xb0);
        let branch = format!("z9hG4bK{leg}-20001");
        for method in ["INVITE", "BYE", "INFO", "UPDATE"] {
            let parsed = request_origin(&request(method, &branch, 131_073));
            let invite_cseq = (method == "INVITE").then_some(131_073);
            assert_eq!(parsed, Some(RequestOrigin { leg, epoch: CallEpoch(2), invite_cseq }), "{method}");
        }
        for method in ["ACK", "CANCEL"] {
            assert_eq!(request_origin(&request(method, &branch, 131_073)), None, "{method}");
        }
        assert_eq!(request_origin(&request("OPTIONS", "z9hG4bKquestion", 1)), None);
        assert_eq!(request_origin(&response("200", "INVITE")), None);
        for broken in [&b""[..], b"BYE", b"BYE sip:a SIP/2.0\r\nVia\r\nCSeq: x\r\n\r\n", b"\xff\n\xff"] {
            assert_eq!(request_origin(broken), None);
        }
    }

    #[test]
    fn a_previous_owners_request_is_recognised_by_its_cseq() {
        let branch = format!("z9hG4bK{}-20001", LegId(0xb0));
        let epoch = |epoch: u32| {
            request_origin(&request("BYE", &branch, epoch * 65_536 + 7))
                .map(|request_origin| request_origin.epoch)
        };
        assert_eq!([1, 2, 3].map(epoch), [1, 2, 3].map(|n| Some(CallEpoch(n))));
    }

    #[test]
    fn a_request_of_an_earlier_epoch_is_outdated_unless_its_call_is_unknown() {
        let mut view = State::default();
        let (leg, id) = (LegId(0xb0), CallId(1));
        let request_origin = |epoch| RequestOrigin { leg, epoch: CallEpoch(epoch), invite_cseq: None };
        assert!(!is_outdated(&view, &request_origin(1)));
        fixture::add_call(&mut view, id, leg, NodeId(2), CallEpoch(2));
        assert!(is_outdated(&view, &request_origin(1)));
        assert!(!is_outdated(&view, &request_origin(2)));
        assert!(!is_outdated(&view, &request_origin(3)), "this node may lag behind the current owner");
    }

    /// A cluster of nodes 1 and 2 without calls.
    fn members(is_live: impl Fn(u64) -> bool) -> State {
        let mut state = State::default();
        for id in [1, 2] {
            state.nodes.edit().records.insert(NodeId(id), NodeRecord { id: NodeId(id), ..record() });
            let lease = LeaseRecord { is_active: is_live(id), ..LeaseRecord::default() };
            state.nodes.edit().leases.insert(NodeId(id), lease);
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
            phone_access: None,
        }
    }

    /// The nodes that get a request and a response in a dialog whose ID `node` generated.
    fn owners(view: &State, node: u64) -> [Option<NodeId>; 2] {
        let dialog = DialogId((u128::from(node) << 64) | 7);
        [true, false].map(|is_request| owner_of(view, dialog, is_request))
    }

    #[test]
    fn a_message_of_an_unreplicated_call_goes_to_the_node_that_generated_the_leg_id() {
        let view = members(|_| true);
        assert_eq!((owners(&view, 2), owners(&view, 3)), ([Some(NodeId(2)); 2], [None; 2]));
    }

    #[test]
    fn a_request_for_a_call_lost_with_its_node_is_answered_by_the_receiving_node() {
        let view = members(|id| id == 1);
        assert_eq!(owners(&view, 2), [None, Some(NodeId(2))]);
    }

    #[test]
    fn an_invite_delayed_by_a_partition_is_dropped_once_its_lease_has_ended() {
        let mut view = members(|_| true);
        view.nodes.edit().records.get_mut(&NodeId(1)).unwrap().epoch = NodeEpoch(2);
        let is_stale = |method, dialog: DialogId, under| {
            is_stale_invite(&view, NodeId(1), NodeEpoch(under), &request(method, &dialog.branch(1, ""), 1))
        };
        let dialog = DialogId((1 << 64) | 7);
        assert_eq!([1, 2, 3].map(|under| is_stale("INVITE", dialog, under)), [true, false, false]);
        assert!(!is_stale("BYE", dialog, 1) && !is_stale("INVITE", dialog.unreplicated(), 1));
    }
}
