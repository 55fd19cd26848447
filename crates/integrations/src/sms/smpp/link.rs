//! A bound SMPP connection: matches responses to requests, and keeps the link alive.

use std::collections::HashMap;
use std::sync::atomic::{AtomicU32, Ordering};
use std::sync::{Mutex, MutexGuard, PoisonError};
use std::time::Duration;

use tandem_state::TenantId;
use tandem_transport::tls_client;
use tokio::io::{AsyncRead, AsyncWrite, AsyncWriteExt, BufReader};
use tokio::sync::{mpsc, oneshot, watch};
use tokio::time::timeout;

use super::pdu::{self, Pdu, command, status};
use crate::sms::Carrier;
use crate::{ErrorKind, RemoteError};

const BIND_TIMEOUT: Duration = Duration::from_secs(10);
const WRITE_TIMEOUT: Duration = Duration::from_secs(10);
const RESPONSE_TIMEOUT: Duration = Duration::from_secs(30);
const SEQUENCE_MAX: u32 = 0x7fff_ffff;

pub(super) type Reader = BufReader<Box<dyn AsyncRead + Send + Unpin>>;
type Writer = Box<dyn AsyncWrite + Send + Unpin>;

pub(in crate::sms) struct Link {
    writer: tokio::sync::Mutex<Writer>,
    /// The requests that await a response, by sequence number. The window bounds them.
    pending: Mutex<HashMap<u32, oneshot::Sender<Pdu>>>,
    requests: AtomicU32,
    /// The reason why the link is closed.
    failure: watch::Sender<Option<String>>,
}

async fn connect(Carrier { egress, gateway }: &Carrier) -> Result<(Reader, Writer), RemoteError> {
    let (host, port, uses_tls) = gateway.smsc().ok_or("the URL is invalid")?;
    let connected = egress.connect(TenantId::PROVIDER, host, port).await;
    let tcp = connected.map_err(|error| error.context("cannot connect to the SMSC"))?;
    Ok(if uses_tls { split(tls_client::secure(tcp, host, &gateway.ca).await?) } else { split(tcp) })
}

fn split(stream: impl AsyncRead + AsyncWrite + Send + 'static) -> (Reader, Writer) {
    let (reader, writer) = tokio::io::split(stream);
    let reader: Box<dyn AsyncRead + Send + Unpin> = Box::new(reader);
    (BufReader::new(reader), Box::new(writer))
}

impl Link {
    /// Connects and binds as a transceiver.
    pub(super) async fn bind(carrier: &Carrier) -> Result<(Link, Reader), RemoteError> {
        let bound = async {
            let (mut reader, writer) = connect(carrier).await?;
            let (pending, requests, failure) =
                (Mutex::default(), AtomicU32::new(0), watch::Sender::new(None));
            let link = Link { writer: tokio::sync::Mutex::new(writer), pending, requests, failure };
            link.write(&link.numbered(command::BIND_TRANSCEIVER, pdu::bind_transceiver(&carrier.gateway)))
                .await?;
            loop {
                let pdu = Pdu::read(&mut reader).await?;
                if pdu.command == command::BIND_TRANSCEIVER | command::RESPONSE && pdu.status == status::OK {
                    return Ok((link, reader));
                } else if pdu.command & command::RESPONSE != 0 {
                    let why = format!("the SMSC refused the bind: {}", status::describe(pdu.status));
                    return Err(RemoteError::from(why));
                }
            }
        };
        timeout(BIND_TIMEOUT, bound).await.unwrap_or_else(|_| Err("the SMSC did not answer the bind".into()))
    }

    fn numbered(&self, command: u32, body: Vec<u8>) -> Pdu {
        let sequence = self.requests.fetch_add(1, Ordering::Relaxed) % SEQUENCE_MAX + 1;
        Pdu { command, status: status::OK, sequence, body }
    }

    fn pending(&self) -> MutexGuard<'_, HashMap<u32, oneshot::Sender<Pdu>>> {
        self.pending.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// Ends the waits for responses, and refuses further requests.
    pub(super) fn close(&self, why: &str) {
        self.failure.send_modify(|failure| *failure = failure.take().or_else(|| Some(why.to_owned())));
    }

    /// Waits until the link is closed, and returns the reason.
    pub(super) async fn closed(&self) -> RemoteError {
        let mut failure = self.failure.subscribe();
        let found = failure.wait_for(Option::is_some).await;
        found.ok().and_then(|why| why.clone()).unwrap_or_default().into()
    }

    /// A failed write may have left half a PDU, so it closes the link.
    async fn write(&self, pdu: &Pdu) -> Result<(), RemoteError> {
        let written = async {
            let mut writer = self.writer.lock().await;
            writer.write_all(&pdu.encode()).await?;
            writer.flush().await
        };
        if matches!(timeout(WRITE_TIMEOUT, written).await, Ok(Ok(()))) {
            return Ok(());
        }
        self.close("the connection to the SMSC was lost");
        Err(self.closed().await)
    }

    /// Only a request on a closed link is known not to have arrived.
    pub(super) async fn request(&self, command: u32, body: Vec<u8>) -> Result<Pdu, RemoteError> {
        let failure = self.failure.borrow().clone();
        failure.map_or(Ok(()), |why| Err(RemoteError::new(ErrorKind::Retry, why)))?;
        let (request, (responder, response)) = (self.numbered(command, body), oneshot::channel());
        self.pending().insert(request.sequence, responder);
        let exchange = async {
            self.write(&request).await?;
            let response = timeout(RESPONSE_TIMEOUT, response).await.ok().and_then(Result::ok);
            response.ok_or_else(|| RemoteError::from("the SMSC did not respond within 30 seconds"))
        };
        let result = tokio::select! {
            biased;
            result = exchange => result,
            why = self.closed() => Err(why),
        };
        self.pending().remove(&request.sequence);
        result.map_err(|error| error.with_kind(ErrorKind::OutcomeUnknown))
    }

    pub(super) async fn respond(&self, request: &Pdu, status: u32) {
        // A `deliver_sm_resp` has an empty message ID.
        let body = if request.command == command::DELIVER_SM { vec![0] } else { Vec::new() };
        let is_unknown = status == status::INVALID_COMMAND;
        let command = if is_unknown { command::GENERIC_NACK } else { request.command | command::RESPONSE };
        let _ = self.write(&Pdu { command, status, sequence: request.sequence, body }).await;
    }

    /// Reads until the link fails, and returns the reason.
    pub(super) async fn read(&self, mut reader: Reader, deliveries: &mpsc::Sender<Pdu>) -> RemoteError {
        loop {
            let pdu = match Pdu::read(&mut reader).await {
                Ok(pdu) => pdu,
                Err(why) => return why,
            };
            match pdu.command {
                command::RESPONSE.. => {
                    let responder = self.pending().remove(&pdu.sequence);
                    let _ = responder.map(|responder| responder.send(pdu));
                }
                command::DELIVER_SM => {
                    if let Err(full) = deliveries.try_send(pdu) {
                        self.respond(&full.into_inner(), status::TEMPORARY_ERROR).await;
                    }
                }
                command::ENQUIRE_LINK => self.respond(&pdu, status::OK).await,
                command::UNBIND => {
                    self.respond(&pdu, status::OK).await;
                    return "the SMSC has ended the bind".into();
                }
                command::ALERT_NOTIFICATION => {}
                _ => self.respond(&pdu, status::INVALID_COMMAND).await,
            }
        }
    }

    /// Sends `enquire_link` until one gets no response, and returns the reason.
    pub(super) async fn keep_alive(&self, interval: Duration) -> RemoteError {
        loop {
            tokio::time::sleep(interval).await;
            if let Err(why) = self.request(command::ENQUIRE_LINK, Vec::new()).await {
                return why;
            }
        }
    }
}
