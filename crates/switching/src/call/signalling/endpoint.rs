//! The adapter between a call and the SIP endpoint, which sees each leg as a dialog.

use tandem_media::plan::EndId;
use tandem_state::{LegId, NodeEpoch};

use crate::call::{Call, Effect, Input, Output};
use crate::endpoint;
use crate::endpoint::dialog::{DialogId, Event, OwnsDialogs};
use crate::failover::authority::{RequestOrigin, is_blocked_by_handover};

impl OwnsDialogs for Call {
    fn input_of(dialog: DialogId, event: Event) -> Input {
        let leg = LegId::from(dialog);
        match event {
            Event::Request { key, message, flow } => Input::Request { leg, key, message, flow },
            Event::Ack { message, flow } => Input::Ack { leg, message, flow },
            Event::Response(message) => Input::Response { leg, message },
            Event::RequestTimeout { method, cseq } => Input::RequestTimeout { leg, method, cseq },
            Event::TransportError { method, cseq } => Input::TransportError { leg, method, cseq },
            Event::Cancelled => Input::CancelledLeg(leg),
            Event::CallerGone => Input::CallerGone,
        }
    }

    fn blocks_request(&self, origin: &RequestOrigin) -> bool {
        let leg = self.legs.find_leg(origin.leg).zip(origin.invite_cseq);
        is_blocked_by_handover(self, origin) || leg.is_some_and(|(leg, cseq)| leg.refresh.has_overtaken(cseq))
    }
}

impl Call {
    /// The dialog IDs of all legs.
    pub fn dialogs(&self) -> impl Iterator<Item = DialogId> + '_ {
        self.legs.leg_ids().map(DialogId::from)
    }

    /// The SIP Call-ID of the caller's leg.
    pub fn caller_sip_call_id(&self) -> &str {
        &self.legs.caller.dialog.call_id
    }

    /// The SIP Call-ID of the newest leg whose audio uses this end of the media session.
    pub fn sip_call_id_at(&self, end: EndId) -> Option<&str> {
        self.legs.all().rfind(|leg| leg.media.end == end).map(|leg| leg.dialog.call_id.as_str())
    }

    /// Converts an output to endpoint inputs for the lease epoch `under`. Returns `Err` with the effect if the output
    /// is for the node instead.
    pub fn to_endpoint_inputs(
        &self,
        under: NodeEpoch,
        output: Output,
    ) -> Result<Vec<endpoint::Input>, Effect> {
        use endpoint::Input;
        Ok(match output {
            Output::Respond { key, message } => vec![Input::Respond { key, message, under: Some(under) }],
            Output::Offer(failed) => vec![Input::Offer(failed)],
            Output::Request { message, flow } => vec![Input::Request { message, flow, under }],
            Output::Adopt { invite, flow } => {
                let leg = self.legs.bridged_legs().find(|leg| leg.dialog.call_id == invite.call_id());
                vec![Input::Adopt { dialog: leg.unwrap_or(&self.legs.caller).id.into(), invite, flow, under }]
            }
            Output::Forward { requests } => {
                let forward = |(key, message, flow)| Input::Forward { key, message, flow };
                requests.into_iter().map(forward).collect()
            }
            Output::Abandon => {
                let (dialogs, requests) = (self.dialogs().collect(), Vec::new());
                vec![Input::Abandon(endpoint::Abandoned { dialogs, requests })]
            }
            // The node routes all legs of a call to it for the call's whole life.
            Output::RegisterLeg(_) => Vec::new(),
            Output::Effect(effect) => return Err(effect),
        })
    }
}
