//! Rejects an initial INVITE, and reports the refused call for its CDR.

use std::sync::Arc;

use tandem_sip::header::Header;
use tandem_state::emergency::EmergencyCall;
use tandem_state::{CallDirection, Cause, InteractionId, Party, RefusedCall};

use super::{Output, RequestHandler};
use crate::call::{self, dialled_did};
use crate::context::NodeContext;
use crate::endpoint::Request;
use crate::requests::authentication::User;
use crate::requests::response::Answer;
use crate::routing::caller_id::Caller;
use crate::routing::trunks::TrunkLine;
use crate::{refusal, routing};

impl RequestHandler {
    /// Rejects the INVITE and has one CDR written with the cause. `trunk_line` is that of an inbound call.
    pub(super) fn reject_invite(
        &mut self,
        ctx: &NodeContext<'_>,
        request: Request,
        user: &User,
        call: (CallDirection, Party, Option<Arc<TrunkLine>>),
        cause: Cause,
    ) {
        self.reject_with(ctx, request, user, call, (cause, None));
    }

    /// Like `reject_invite`, with a response other than the cause's if one is given.
    pub(super) fn reject_with(
        &mut self,
        ctx: &NodeContext<'_>,
        request: Request,
        user: &User,
        (direction, to, trunk_line): (CallDirection, Party, Option<Arc<TrunkLine>>),
        (cause, given): (Cause, Option<Answer>),
    ) {
        let is_inbound = direction == CallDirection::Inbound;
        let dialled =
            if is_inbound { dialled_did(trunk_line.as_deref(), &request.message) } else { String::new() };
        let faults = call::faults_of_refused_invite(&request.message, cause, is_inbound);
        let answer = refusal::response_for_direction(direction, cause);

        let retry = answer.retry_after_s.map(|seconds| seconds.to_string());
        let id = ctx.generate_call_id();
        let emergency = ctx.view.is_emergency(user.tenant, &to.number).then(|| {
            let invite = Some((&request.message, &request.flow));
            let caller = Caller { own: Some(&user.party), invite, ..Caller::default() };
            let call = routing::emergency::describe(ctx.view, user.tenant, caller, &to.number);
            EmergencyCall {
                id,
                interaction: InteractionId(id.0),
                at: ctx.now.cluster,
                failure: Some(cause),
                ..call
            }
        });
        let answer =
            given.unwrap_or_else(|| Answer::of(answer.status).with_optional(Header::RetryAfter, retry));
        let is_offered =
            emergency.is_some() && routing::emergency::fails_only_here(ctx.view, user.tenant, cause);
        self.answer(request, if is_offered { answer.unless_another_node_can() } else { answer });
        emergency.into_iter().for_each(|call| self.emit(Output::Emergency(Box::new(call))));
        let refused = RefusedCall {
            id,
            tenant: user.tenant,
            direction,
            from: user.party.clone(),
            to,
            start: ctx.now.cluster,
            cause,
            faults,
            answer: None,
            end: None,
            verification: None,
            provenance: trunk_line.as_ref().and_then(|line| line.provenance.clone()),
            trunk: trunk_line.filter(|_| is_inbound).map(|line| line.trunk.clone()).unwrap_or_default(),
            dialled,
            measured: None,
        };
        self.emit(Output::Refused(Box::new(refused)));
    }
}
