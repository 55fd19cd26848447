//! The task of one stream: connects it, and tells the call and the cluster how it ended.

use std::sync::Arc;
use std::time::Duration;

use tandem_callflow::{Event, StreamUpdate};
use tandem_integrations::streams::{Conversation, Ending, Farewell, Opening, Wire};
use tandem_state::Counterpart;
use tandem_state::config::{Callflow, StreamToken};
use tandem_state::streams::{CallStream, StreamAction, StreamCause, StreamKey};
use tandem_state::{CallEpoch, State, TenantId};
use tandem_switching::Call;
use tandem_switching::call::Input;
use tandem_switching::features::streams::{transfer_to_number, transfer_to_queue};
use tokio::sync::{mpsc, oneshot};
use tokio::task::JoinHandle;

use crate::calls::Calls;
use crate::supervision::slot::Slot;

/// How long a failure may take to commit before the call flow goes on. The flow's next step would end the stream as
/// completed.
const COMMIT_WAIT: Duration = Duration::from_secs(1);
const RETRY_PAUSE: Duration = Duration::from_secs(1);

pub(super) struct StreamTask {
    pub(super) calls: Arc<Calls>,
    pub(super) slot: Arc<Slot<Call>>,
    pub(super) key: StreamKey,
    pub(super) stream: CallStream,
    pub(super) tenant: TenantId,
    /// The epoch under which this node owns the call.
    pub(super) epoch: CallEpoch,
}

impl StreamTask {
    pub(super) fn opening(&self, view: &State, call: &tandem_state::Call) -> Opening {
        let settings = &self.stream.settings;
        let numbers = [("from_number", &call.from), ("to_number", &call.to)];
        let numbers = numbers.map(|(name, party)| (name.to_owned(), party.number.clone()));
        let resumed = self.is_resumed().then(|| ("resumed".to_owned(), "true".to_owned()));
        Opening {
            url: settings.url.clone(),
            token: view.find::<StreamToken>(self.tenant, &settings.token).map(|token| token.secret.0.clone()),
            stream_sid: self.key.sid(),
            account_sid: view.tenant_name(self.tenant),
            call_sid: call.id.to_string(),
            parameters: numbers.into_iter().chain(settings.parameters.clone()).chain(resumed).collect(),
        }
    }

    fn is_resumed(&self) -> bool {
        self.stream.epoch != self.epoch
    }

    pub(super) async fn run(
        self,
        opening: Opening,
        wire: Arc<Wire>,
        mut digits: mpsc::Receiver<char>,
        mut stopped: oneshot::Receiver<()>,
    ) {
        let opened = tokio::select! {
            biased;
            _ = &mut stopped => return,
            opened = Conversation::open(&self.calls.egress, self.tenant, opening, wire) => opened,
        };
        let mut conversation = match opened {
            Ok(conversation) => conversation,
            Err(error) => return self.fail(StreamCause::Unreachable, error.text).await,
        };
        self.on_connected();
        metrics::gauge!("tandem_streams").increment(1);
        let ending = tokio::select! {
            biased;
            _ = &mut stopped => None,
            ending = conversation.run(&mut digits) => Some(ending),
        };
        metrics::gauge!("tandem_streams").decrement(1);
        match ending.map(|ending| self.input_for(ending.map_err(|error| error.to_string())?)).transpose() {
            Ok(input) => self.complete(input),
            Err(error) => self.fail(StreamCause::Failed, error).await,
        }
        self.close(conversation, stopped).await;
    }

    /// A bot may hang up through the API when its WebSocket closes. So the close waits until the stream's end is
    /// committed, and that request cannot end a call that the bot has transferred.
    async fn close(&self, conversation: Conversation, stopped: oneshot::Receiver<()>) {
        if !stopped.is_terminated() {
            let _ = tokio::time::timeout(COMMIT_WAIT, stopped).await;
        }
        let view = self.calls.node.cluster.view();
        let has_moved = view.calls.active().get(&self.key.call).is_some_and(|call| call.epoch != self.epoch);
        drop(view);
        conversation.close(if has_moved { Farewell::Moved } else { Farewell::Stop }).await;
    }

    fn on_connected(&self) {
        self.tell_step(update(StreamUpdate::Connected));
        if self.is_resumed() {
            self.commit(StreamAction::Resumed(self.key, self.epoch));
        }
    }

    fn input_for(&self, ending: Ending) -> Result<Input, String> {
        let view = self.calls.node.cluster.view();
        match ending {
            Ending::Closed => Ok(update(StreamUpdate::Closed)),
            Ending::HangUp => Ok(update(StreamUpdate::HungUp)),
            Ending::TransferToNumber(to) => {
                transfer_to_number(&view, self.tenant, &self.stream.settings, &to)
            }
            Ending::TransferToQueue(queue) => transfer_to_queue(&view, self.tenant, &queue),
        }
    }

    /// `input` is `None` if Tandem has ended the stream.
    fn complete(&self, input: Option<Input>) {
        metrics::counter!("tandem_streams_total", "result" => "ok").increment(1);
        if !self.was_refused() {
            self.report(None);
        }
        match input {
            Some(_) if self.stream.settings.listen_only => {
                drop(self.stop(StreamCause::Completed, String::new()))
            }
            // A bot's stream ends with its step.
            Some(input) => self.tell_step(input),
            None => {}
        }
    }

    /// Whether the state machine has ended the stream, and has left its reason on the call flow.
    fn was_refused(&self) -> bool {
        let view = self.calls.node.cluster.view();
        let end = view.streams.active().get(&self.key).and_then(|stream| stream.end.as_ref());
        end.is_some_and(|end| end.cause == StreamCause::Refused)
    }

    async fn fail(&self, cause: StreamCause, error: String) {
        metrics::counter!("tandem_streams_total", "result" => "failed").increment(1);
        tracing::warn!(call = %self.key.call, tenant = %self.tenant, error, "an audio stream failed");
        self.report(Some(&error));
        let _ = tokio::time::timeout(COMMIT_WAIT, self.stop(cause, error)).await;
        self.tell_step(update(StreamUpdate::Failed));
    }

    fn report(&self, error: Option<&str>) {
        if !self.stream.flow.is_empty() {
            self.calls.egress.report(Counterpart::of::<Callflow>(self.tenant, &self.stream.flow), error);
        }
    }

    /// The step of a fork has ended long ago.
    fn tell_step(&self, input: Input) {
        if !self.stream.settings.listen_only {
            self.slot.answer(input);
        }
    }

    fn stop(&self, cause: StreamCause, error: String) -> JoinHandle<()> {
        self.commit(StreamAction::Stop { key: self.key, epoch: Some(self.epoch), cause, error })
    }

    /// Proposes until the outcome is known or the call has left this node, because an open stream is billed.
    fn commit(&self, action: StreamAction) -> JoinHandle<()> {
        let (calls, call) = (Arc::clone(&self.calls), self.key.call);
        tokio::spawn(async move {
            while calls.node.propose(action.clone().into()).await.is_none() && calls.call(call).is_some() {
                tokio::time::sleep(RETRY_PAUSE).await;
            }
        })
    }
}

fn update(update: StreamUpdate) -> Input {
    Input::FlowEvent(Event::Stream(update))
}
