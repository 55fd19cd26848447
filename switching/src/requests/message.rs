//! Receives SIP MESSAGE (RFC 3428), an instant message to an extension of the same tenant. The message is accepted once
//! it is committed; [`crate::presence::instant_message`] then delivers it.

use std::collections::VecDeque;

use tandem_sip::header::Header;
use tandem_sip::message::Message;
use tandem_sip::uri::Uri;
use tandem_state::bounds::TEXT_BYTES_MAX;
use tandem_state::config::{ConfigChange, Text};
use tandem_state::{Command, TenantId};

use super::{Output as Asked, Reception};
use crate::context::Known;
use crate::endpoint::Request;
use crate::requests::authentication::User;
use crate::requests::response::Answer;
use crate::requests::task::{Errand, Input, Output};
use crate::routing;

impl Reception {
    pub(super) fn message(&mut self, known: &Known<'_>, request: Request) {
        let Some((user, request)) = self.admit(known, request) else { return };
        let text = match text_of(known, &user, &request.message) {
            Ok(text) => text,
            Err(status) => return self.answer(request, Answer::of(status)),
        };
        match self.counted(|intake| intake.take(known.now.steady_ms, known.around.chance())) {
            Ok(()) => {
                let writing =
                    Writing { tenant: user.tenant, request: Some(request), text, outputs: VecDeque::new() };
                self.put(Asked::Enlist(Box::new(writing)));
            }
            Err(retry_after_s) => self.answer(request, Answer::later(retry_after_s)),
        }
    }
}

fn text_of(known: &Known<'_>, user: &User, request: &Message) -> Result<Text, u16> {
    let to = Uri::parse(request.request_uri()).ok();
    let to = to.filter(|uri| routing::is_for(known.view, user.tenant, uri.host));
    let to = to.and_then(|uri| Some(uri.number()?.into_owned()));
    let to = to.filter(|to| known.view.extension(user.tenant, to).is_some()).ok_or(404_u16)?;
    if request.body().len() > TEXT_BYTES_MAX {
        return Err(413);
    }
    let body = std::str::from_utf8(request.body()).map_err(|_| 415_u16)?;
    Ok(Text {
        id: format!("{:012x}{}", known.now.cluster.0, known.draw_leg()),
        from: user.party.number.clone(),
        to,
        time: known.now.cluster,
        kind: request.header(Header::ContentType).unwrap_or("text/plain").to_owned(),
        body: body.to_owned(),
    })
}

/// The task that commits an instant message.
#[derive(Debug)]
struct Writing {
    tenant: TenantId,
    request: Option<Request>,
    text: Text,
    outputs: VecDeque<Output>,
}

impl Writing {
    fn answer(&mut self, answer: Answer) {
        if let Some(request) = self.request.take() {
            self.outputs.push_back(Output::Answer(Box::new(request), answer));
        }
    }
}

impl Errand for Writing {
    fn handle_input(&mut self, known: &Known<'_>, input: Input) {
        match (input, known.view.tenant(self.tenant)) {
            (Input::Turn, Some(tenant)) => {
                let changes = vec![ConfigChange::put(tenant.name.clone(), self.text.clone())];
                self.outputs.push_back(Output::Propose(Box::new(Command::Configure { changes })));
            }
            (Input::Turn, None) => self.answer(Answer::of(404)),
            // Accepted, but not yet delivered (RFC 3428 section 7).
            (Input::Proposed(Some(Ok(_))), _) => self.answer(Answer::of(202)),
            (Input::Proposed(_), _) => self.answer(Answer::later(5)),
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
