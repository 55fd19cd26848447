//! Receives SIP MESSAGE (RFC 3428), an instant message to an extension of the same tenant. The message is accepted once
//! it is committed; [`crate::presence::instant_message`] then delivers it.

use std::collections::VecDeque;

use tandem_sip::header::Header;
use tandem_sip::message::Message;
use tandem_sip::uri::Uri;
use tandem_state::bounds::INSTANT_MESSAGE_BYTES_MAX;
use tandem_state::config::{ConfigChange, InstantMessage};
use tandem_state::{Command, TenantId};

use super::{Output as HandlerOutput, RequestHandler};
use crate::context::NodeContext;
use crate::endpoint::Request;
use crate::requests::authentication::User;
use crate::requests::response::Answer;
use crate::requests::task::{Input, Output, RequestTask};
use crate::routing;

impl RequestHandler {
    pub(super) fn on_message(&mut self, ctx: &NodeContext<'_>, request: Request) {
        let Some((user, request)) = self.admit(ctx, request) else { return };
        let text = match text_of(ctx, &user, &request.message) {
            Ok(text) => text,
            Err(status) => return self.answer(request, Answer::of(status)),
        };
        match self.ask_pacer(|intake| intake.acquire(ctx.now.steady_ms, ctx.local.random())) {
            Ok(()) => {
                let task = MessageTask {
                    tenant: user.tenant,
                    request: Some(request),
                    text,
                    outputs: VecDeque::new(),
                };
                self.emit(HandlerOutput::QueueTask(Box::new(task)));
            }
            Err(retry_after_s) => self.answer(request, Answer::retry_later(retry_after_s)),
        }
    }
}

fn text_of(ctx: &NodeContext<'_>, user: &User, request: &Message) -> Result<InstantMessage, u16> {
    let to = Uri::parse(request.request_uri()).ok();
    let to = to.filter(|uri| routing::is_tenant_host(ctx.view, user.tenant, uri.host));
    let to = to.and_then(|uri| Some(uri.number()?.into_owned()));
    let to = to.filter(|to| ctx.view.extension(user.tenant, to).is_some()).ok_or(404_u16)?;
    if request.body().len() > INSTANT_MESSAGE_BYTES_MAX {
        return Err(413);
    }
    let body = std::str::from_utf8(request.body()).map_err(|_| 415_u16)?;
    Ok(InstantMessage {
        id: format!("{:012x}{}", ctx.now.cluster.0, ctx.generate_leg_id()),
        from: user.party.number.clone(),
        to,
        time: ctx.now.cluster,
        kind: request.header(Header::ContentType).unwrap_or("text/plain").to_owned(),
        body: body.to_owned(),
        relayed: false,
    })
}

/// The task that commits an instant message.
#[derive(Debug)]
struct MessageTask {
    tenant: TenantId,
    request: Option<Request>,
    text: InstantMessage,
    outputs: VecDeque<Output>,
}

impl MessageTask {
    fn answer(&mut self, answer: Answer) {
        if let Some(request) = self.request.take() {
            self.outputs.push_back(Output::Answer(Box::new(request), answer));
        }
    }
}

impl RequestTask for MessageTask {
    fn handle_input(&mut self, ctx: &NodeContext<'_>, input: Input) {
        match (input, ctx.view.tenant(self.tenant)) {
            (Input::Start, Some(tenant)) => {
                let changes = vec![ConfigChange::put(tenant.name.clone(), self.text.clone())];
                self.outputs.push_back(Output::Propose(Box::new(Command::Configure { changes })));
            }
            (Input::Start, None) => self.answer(Answer::of(404)),
            // Accepted, but not yet delivered (RFC 3428 section 7).
            (Input::Proposed(Some(Ok(_))), _) => self.answer(Answer::of(202)),
            (Input::Proposed(_), _) => self.answer(Answer::retry_later(5)),
            (Input::CaughtUp(_) | Input::Phones(_), _) => {}
        }
    }

    fn poll_output(&mut self) -> Option<Output> {
        self.outputs.pop_front()
    }

    fn is_finished(&self) -> bool {
        self.request.is_none() && self.outputs.is_empty()
    }
}
