//! Builds the records that a call's owner would propose.

use tandem_callflow::{QueueStepState, StepState};
use tandem_state::*;

pub(super) const TENANT: TenantId = TenantId(1);
pub(super) const NODE: NodeId = NodeId(1);

pub(super) fn waiting_in(queue: &str, unanswered: u32) -> Program {
    queue_program(QueueStepState::after_offers(queue, unanswered))
}

pub(super) fn queue_program(step_state: QueueStepState) -> Program {
    let (id, kind) = (step_state.queue.clone(), StepKind::Named(StepState::QueueStep(step_state)));
    Program { flow: "(queue)".into(), path: vec![ProgramStep { id, kind }], recordings_done: 0, payer: None }
}

pub(super) fn new_call(id: CallId, from: &str, program: Program) -> NewCall {
    let party = |number: &str| Party { number: number.to_owned(), name: String::new() };
    let change = CallChange { legs: vec![leg(LegId(id.0), id, from)], ..CallChange::default() };
    NewCall {
        id,
        interaction: InteractionId(id.0),
        tenant: TENANT,
        owner: NODE,
        direction: CallDirection::Inbound,
        from: party(from),
        to: party("700"),
        start: ClusterTime(u64::MAX),
        program,
        change,
    }
}

pub(super) fn leg(id: LegId, call: CallId, number: &str) -> LegRecord {
    LegRecord {
        id,
        call,
        control: None,
        user_agent: String::new(),
        direction: LegDirection::In,
        party: Party { number: number.to_owned(), name: String::new() },
        flow: flow(),
        held: false,
        answered: None,
        dialog: DialogRecord::default(),
        media: MediaRecord::default(),
        trunk: String::new(),
    }
}

pub(super) fn flow() -> Flow {
    let (local, remote) = (([127, 0, 0, 1], 5060).into(), ([192, 0, 2, 1], 5060).into());
    Flow { node: NODE, transport: Transport::Udp, local, remote, connection: 0 }
}
