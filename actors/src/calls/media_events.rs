//! The `MediaControl` actor, which turns events from the RTP workers into inputs for calls.
//!
//! `Node` supervises it. It has no state: the workers own the sessions, and the calls own the session handles.

use std::sync::Arc;

use ractor::{Actor, ActorProcessingErr, ActorRef};
use tandem_media::processor;
use tandem_switching::call;
use tandem_transport::rtp::Event;

use crate::calls::Calls;
use crate::trunks::test::probe::Sighting;

pub(crate) struct MediaControl;

impl Actor for MediaControl {
    type Msg = Event;
    type State = Arc<Calls>;
    type Arguments = Arc<Calls>;

    async fn pre_start(
        &self,
        _: ActorRef<Event>,
        calls: Arc<Calls>,
    ) -> Result<Arc<Calls>, ActorProcessingErr> {
        Ok(calls)
    }

    async fn handle(
        &self,
        _: ActorRef<Event>,
        event: Event,
        calls: &mut Arc<Calls>,
    ) -> Result<(), ActorProcessingErr> {
        let (session, input, ends_call) = match event {
            Event::Silent { session, since_ms } => (session, call::Input::MediaTimeout { since_ms }, true),
            Event::EndSilent { session, end, since_ms } => {
                (session, call::Input::EndMediaTimeout { end, since_ms }, false)
            }
            Event::Failed { session } => (session, call::Input::HangUp(tandem_state::Cause::Internal), true),
            Event::Handshake { session, end, certificate, keys } => {
                let handshake = call::Handshake { certificate, keys };
                (session, call::Input::Handshake { end, handshake }, false)
            }
            Event::Processor { session, event: processor::Event::Digit(end, digit) } => {
                (session, call::Input::Dtmf { end, digit }, false)
            }
            Event::Processor { session, event: processor::Event::WithheldDigit(end, digit) } => {
                (session, call::Input::WithheldDtmf { end, digit }, false)
            }
            Event::Processor { session, event: processor::Event::Unheard(end) } => {
                metrics::counter!("tandem_takeover_reoffers_total").increment(1);
                (session, call::Input::NoRtpAfterTakeover(end), false)
            }
            Event::Processor { session, event: processor::Event::OtherHost(end, host) } => {
                (session, call::Input::RtpHost { end, host }, false)
            }
            Event::Processor { session, event: processor::Event::Tone(is_heard) } => {
                if let Some((call, _)) = calls.call_of_session(session) {
                    calls.sockets.probe.note(&Sighting::Tone(call, is_heard, calls.node.cluster.now()));
                }
                return Ok(());
            }
            Event::Processor { session, event: processor::Event::Played(clip) } => {
                (session, call::Input::Played(clip), false)
            }
            Event::Processor { session, event: processor::Event::Recorded { recording, audio, is_last } } => {
                let recordings = &calls.media.recordings;
                let is_empty = is_last && audio.narrow.is_empty() && recordings.has_no_piece(recording);
                recordings.on_piece(recording, audio, is_last);
                if !is_empty {
                    return Ok(());
                }
                (session, call::Input::NothingRecorded, false)
            }
        };
        // Without a lease this node cannot ping the phone of a call in the log, which would then look dead.
        let is_held_back = matches!(input, call::Input::EndMediaTimeout { .. }) && !calls.node.lease.holds();
        let own = calls.call_of_session(session).filter(|_| !is_held_back);
        if let Some((call, slot)) = own.or_else(|| calls.sockets.lone.get()?.calls.call_of_session(session)) {
            if ends_call {
                tracing::info!(%call, ?input, "ending the call because of a media event");
            }
            let _ = slot.send(input);
        }
        Ok(())
    }
}
