//! Media control: what the media workers report becomes inputs of calls.
//!
//! Supervised by `Node`. It holds nothing: sessions belong to the workers, their handles to the calls.

pub(crate) mod fax;
pub(crate) mod prompts;
pub(crate) mod recordings;

use std::sync::Arc;

use ractor::{Actor, ActorProcessingErr, ActorRef};
use tandem_media::processor;
use tandem_switching::call;
use tandem_transport::rtp::Event;

use crate::shared::Shared;

pub(crate) struct MediaControl;

impl Actor for MediaControl {
    type Msg = Event;
    type State = Arc<Shared>;
    type Arguments = Arc<Shared>;

    async fn pre_start(
        &self,
        _: ActorRef<Event>,
        shared: Arc<Shared>,
    ) -> Result<Arc<Shared>, ActorProcessingErr> {
        Ok(shared)
    }

    async fn handle(
        &self,
        _: ActorRef<Event>,
        event: Event,
        shared: &mut Arc<Shared>,
    ) -> Result<(), ActorProcessingErr> {
        let (session, input, is_end) = match event {
            Event::Silent { session, since_ms } => (session, call::Input::MediaSilent { since_ms }, true),
            // Without a lease its phone can't be asked, and would seem to be gone.
            Event::EndSilent { .. } if !shared.lease.holds() => return Ok(()),
            Event::EndSilent { session, end, since_ms } => {
                (session, call::Input::EndSilent { end, since_ms }, false)
            }
            Event::Failed { session } => (session, call::Input::HangUp(tandem_state::Cause::Internal), true),
            Event::Handshake { session, end, certificate, keys } => {
                let handshake = call::Handshake { certificate, keys };
                (session, call::Input::Handshake { end, handshake }, false)
            }
            Event::Node { session, event: processor::Event::Digit(end, digit) } => {
                (session, call::Input::Pressed { end, digit }, false)
            }
            Event::Node { session, event: processor::Event::Unheard(end) } => {
                metrics::counter!("tandem_takeover_reoffers_total").increment(1);
                (session, call::Input::Unheard(end), false)
            }
            Event::Node { session, event: processor::Event::Played(clip) } => {
                (session, call::Input::Played(clip), false)
            }
            Event::Node { event: processor::Event::Recorded { recording, sound, is_last }, .. } => {
                shared.recordings.heard(shared, recording, sound, is_last);
                return Ok(());
            }
        };
        if let Some((call, slot)) = shared.call_of_session(session) {
            if is_end {
                tracing::info!(%call, ?input, "the call's media ends it");
            }
            let _ = slot.send(input);
        }
        Ok(())
    }
}
