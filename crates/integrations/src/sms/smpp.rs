//! An SMPP 3.4 session as a transceiver: binds, submits, and commits each `deliver_sm` before it acknowledges it.

mod deliver;
#[cfg(test)]
mod fuzz;
mod link;
mod pdu;

use std::pin::pin;
use std::sync::Arc;
use std::time::Duration;

use tandem_callflow::reason;
use tandem_state::Refusal;
use tandem_state::messaging::chat::MessageId;
use tandem_state::sms::OutboundSms;
use tandem_state::sms::segments::Segments;
use tokio::sync::mpsc;

pub(super) use self::link::Link;
use self::link::Reader;
use self::pdu::{Pdu, command, status};
use super::sender::{Sender, Wire};
use super::{Carrier, Submitted, dispatch, random_token};
use crate::{ErrorKind, RemoteError};

/// The `deliver_sm` PDUs that await their commit. The SMSC is told to repeat further ones.
const DELIVERIES_MAX: usize = 256;
const THROTTLE_PAUSE: Duration = Duration::from_secs(1);
const UNBIND_TIMEOUT: Duration = Duration::from_secs(2);

/// Runs one session.
pub(super) async fn serve(carrier: &Carrier) -> Result<(), RemoteError> {
    let (link, reader) = match Link::bind(carrier).await {
        Ok((link, reader)) => (Arc::new(link), reader),
        Err(error) => {
            dispatch::give_up_claims(carrier).await;
            return Err(error);
        }
    };
    carrier.report(None);
    tracing::info!(gateway = carrier.gateway.name, "bound to an SMSC");
    let sender = Arc::new(Sender::new(carrier.clone(), Wire::Smpp(Arc::clone(&link))));
    let mut sending = pin!(dispatch::run(Arc::clone(&sender)));
    let mut receiving = pin!(receive(carrier, &link, reader));
    tokio::select! {
        error = &mut receiving => {
            sender.stop();
            link.close(&error.text);
            sending.await;
            Err(error)
        }
        () = &mut sending => {
            let unbound = tokio::time::timeout(UNBIND_TIMEOUT, link.request(command::UNBIND, Vec::new()));
            tokio::select! {
                _ = receiving => Ok(()),
                _ = unbound => Ok(()),
            }
        }
    }
}

/// Serves the link until it fails, and returns the reason.
async fn receive(carrier: &Carrier, link: &Link, reader: Reader) -> RemoteError {
    let (deliveries, waiting) = mpsc::channel(DELIVERIES_MAX);
    tokio::select! {
        error = link.read(reader, &deliveries) => error,
        error = link.keep_alive(Duration::from_secs(carrier.gateway.enquire_link_s.into())) => error,
        error = link.closed() => error,
        () = commit_deliveries(carrier, link, waiting) => "the session has ended".into(),
    }
}

/// Commits one PDU at a time, which keeps the order of a conversation.
async fn commit_deliveries(carrier: &Carrier, link: &Link, mut waiting: mpsc::Receiver<Pdu>) {
    let mut session = random_token();
    while let Some(request) = waiting.recv().await {
        let outcome = match deliver::read(&request.body, &carrier.gateway, session) {
            Some(action) => carrier.propose(action).await,
            None => Some(Err(Refusal::Invalid {
                field: String::new(),
                why: reason!(BadFormat, "cannot be decoded"),
            })),
        };
        if outcome.is_none() {
            // The cluster may still store the message. Only in another session does its repetition count as one.
            session = random_token();
        }
        let (result, status) = match outcome {
            Some(Ok(_)) => ("committed", status::OK),
            Some(Err(Refusal::NoSuch(_))) => ("refused", status::INVALID_DESTINATION),
            Some(Err(Refusal::Invalid { .. })) => ("refused", status::PERMANENT_ERROR),
            Some(Err(_)) | None => ("deferred", status::TEMPORARY_ERROR),
        };
        metrics::counter!("tandem_sms_deliveries_total", "result" => result).increment(1);
        link.respond(&request, status).await;
    }
}

/// Submits one part. A conversation's consecutive messages get different concatenation references.
pub(super) async fn submit(
    link: &Link,
    id: MessageId,
    sms: &OutboundSms,
    segments: &Segments,
    part: usize,
) -> Submitted {
    let [reference, ..] = id.thread.wrapping_add(id.number).to_le_bytes();
    let body = pdu::submit_sm((&sms.did, &sms.remote), segments, part, reference);
    let response = match link.request(command::SUBMIT_SM, body).await {
        Ok(response) => response,
        Err(error) => return Submitted::Failed(error),
    };
    match response.status {
        status::OK if response.command != command::GENERIC_NACK => Submitted::Accepted(
            deliver::canonical_id(&pdu::Fields(&response.body).text().unwrap_or_default()),
        ),
        status::THROTTLED | status::QUEUE_FULL => Submitted::Throttled(THROTTLE_PAUSE),
        status::NOT_BOUND => {
            link.close("the SMSC has ended the bind");
            Submitted::failed(ErrorKind::Retry, "the SMSC has ended the bind")
        }
        other => Submitted::failed(
            ErrorKind::Rejected,
            format!("the SMSC refused the message: {}", status::describe(other)),
        ),
    }
}
