//! Copies this node's SIP messages and RTCP reports to the HEP collectors.
//!
//! The sockets only queue a reference to each message, and only while a collector exists. The service in
//! [`export`] parses, masks and encapsulates them.

mod correlation;
pub(crate) mod export;
mod mask;
mod rtcp;

use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::SystemTime;

use bytes::Bytes;
use tandem_cluster::Cluster;
use tandem_integrations::hep::count_dropped;
use tandem_sip::message::Message;
use tandem_state::Flow;
use tandem_switching::Call;
use tandem_switching::endpoint::dialog::DialogId;
use tokio::sync::mpsc;

use crate::supervision::slot::Slot;
use correlation::Correlations;

/// The most messages that wait for the service.
const CAPTURED_MAX: usize = 4096;

/// A SIP message that this node sent or received.
struct Captured {
    at: SystemTime,
    is_sent: bool,
    flow: Flow,
    bytes: Bytes,
}

/// The capture point of this node's SIP sockets.
pub(crate) struct Capture {
    cluster: Cluster,
    sender: mpsc::Sender<Captured>,
    /// The receiver survives a panic of the service.
    receiver: tokio::sync::Mutex<mpsc::Receiver<Captured>>,
    correlations: Mutex<Correlations>,
}

impl Capture {
    pub(crate) fn new(cluster: Cluster) -> Capture {
        let (sender, receiver) = mpsc::channel(CAPTURED_MAX);
        Capture { cluster, sender, receiver: receiver.into(), correlations: Mutex::default() }
    }

    fn is_on(&self) -> bool {
        !self.cluster.view().config().hep_collectors.is_empty()
    }

    /// Queues a message for the collectors. CRLF keep-alives are left out.
    pub(crate) fn capture(&self, is_sent: bool, flow: &Flow, bytes: &Bytes) {
        if !self.is_on() || bytes.trim_ascii().is_empty() {
            return;
        }
        let captured = Captured { at: SystemTime::now(), is_sent, flow: flow.clone(), bytes: bytes.clone() };
        if self.sender.try_send(captured).is_err() {
            let view = self.cluster.view();
            view.config().hep_collectors.values().for_each(|one| count_dropped(one, "queue_full", 1));
        }
    }

    /// Records that these dialogs are legs of a call. Their correlation ID is the Call-ID of the caller's leg.
    pub(crate) fn link_legs(&self, call: &Slot<Call>, dialogs: impl IntoIterator<Item = DialogId>) {
        if self.is_on() {
            let id: Arc<str> = call.with(|call| call.caller_sip_call_id().into());
            let mut correlations = self.correlations();
            dialogs.into_iter().for_each(|dialog| correlations.insert(dialog, Arc::clone(&id)));
        }
    }

    /// The correlation ID of a message that another node sends for this one, or an empty text. Only a call's owner
    /// knows all its legs.
    pub(crate) fn correlation_id_to_relay(&self, bytes: &Bytes) -> String {
        let dialog = self.is_on().then(|| outgoing_dialog(bytes.clone())).flatten();
        dialog.and_then(|dialog| self.correlations().get(dialog)).as_deref().unwrap_or_default().to_owned()
    }

    /// Records the correlation ID that came with a message which this node sends for another.
    pub(crate) fn link_relayed(&self, bytes: &[u8], correlation_id: &str) {
        if !correlation_id.is_empty()
            && let Some(dialog) = outgoing_dialog(Bytes::copy_from_slice(bytes))
        {
            self.correlations().insert(dialog, correlation_id.into());
        }
    }

    fn correlations(&self) -> MutexGuard<'_, Correlations> {
        self.correlations.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

fn outgoing_dialog(bytes: Bytes) -> Option<DialogId> {
    DialogId::of_outgoing(&Message::parse(bytes).ok()?)
}
