//! The parts of a call's commands.

use tandem_state::{
    Attempt, CallChange, CallDirection, CallId, ClusterTime, InteractionId, NewCall, NodeId, Party, Program,
    TenantId,
};

pub(crate) fn party(number: &str) -> Party {
    Party { name: format!("Extension {number}"), number: number.into() }
}

pub(crate) fn attempt(start: ClusterTime, answer: Option<ClusterTime>) -> Attempt {
    Attempt {
        number: 1,
        to: party("101"),
        start,
        answer,
        end: None,
        quality: None,
        trunk: String::new(),
        by: None,
        charge: None,
        carriers: Vec::new(),
    }
}

pub(crate) fn new_call(owner: NodeId, id: CallId, start: ClusterTime) -> NewCall {
    NewCall {
        id,
        interaction: InteractionId(id.0),
        tenant: TenantId(1),
        owner,
        direction: CallDirection::Internal,
        from: party("100"),
        to: party("101"),
        start,
        program: Program { flow: String::new(), path: Vec::new(), recordings_done: 0, payer: None },
        change: CallChange { attempts: vec![attempt(start, None)], ..CallChange::default() },
    }
}
