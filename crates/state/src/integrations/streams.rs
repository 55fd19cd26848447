//! Audio streams: the WebSocket connections of calls to voice agents and listeners.
//!
//! This table says which streams a call has, and the call's owner connects them, so a successor resumes them. A stream
//! keeps its row until its call ends. [`lifecycle`] opens and ends streams, and [`charging`] bills them.

mod charging;
mod lifecycle;
#[cfg(test)]
mod tests;
pub(crate) mod token;

use serde::{Deserialize, Serialize};
use tandem_callflow::Stream;
use tandem_encoding::Record;
use utoipa::ToSchema;

use crate::config::{Common, Kind};
use crate::event::CallInfo;
use crate::ids::{CallEpoch, CallId, ClusterTime, TenantId};
use crate::privacy::Person;
use crate::tables::{OrdMap, Owner, ResourceChange, State, Subject, subject_tables};
use std::sync::Arc;

pub use charging::STREAM_ATTEMPTS;

subject_tables! {
    /// The replicated tables of audio streams.
    pub struct AudioStreams {
        stored {
            /// The audio streams of active calls.
            34 active: OrdMap<StreamKey, Arc<CallStream>> =>
                Owner::Call, Bound::Follows(Share::Calls), Travel::Stays("pending work finishes where it is");
        }
    }
}

impl Subject for AudioStreams {
    fn follow_resource(&mut self, _: &Common, _: ResourceChange<'_>) {}

    fn removal_blocker(&self, _: &State, _: TenantId, _: Kind, _: &str) -> Option<String> {
        None
    }

    fn erase(&mut self, _: &Common, _: &Person) {}

    fn shift_times(&mut self, _: &Common, by_ms: i64) {
        self.active.shift_times(by_ms);
    }
}

/// The most streams that one call has in its life.
pub const STREAMS_MAX: u32 = 32;
/// The most listen-only streams that one call has at once.
const LISTENERS_MAX: u32 = 4;

/// Identifies a stream.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Record)]
pub struct StreamKey {
    #[n(1)]
    pub call: CallId,
    /// Counts from 1 within the call.
    #[n(2)]
    pub number: u32,
}

impl StreamKey {
    /// The ID in the API, which is the protocol's `streamSid`.
    pub fn sid(self) -> String {
        format!("MZ{:032x}", self.call.0.wrapping_add(self.number.into()))
    }
}

/// One stream of a call.
#[derive(Debug, Clone, PartialEq, Eq, Record)]
pub struct CallStream {
    #[n(1)]
    pub settings: Stream,
    /// The call flow that opened the stream; empty if the API did.
    #[n(2)]
    pub flow: String,
    #[n(3)]
    pub step: String,
    /// `None` until the call is answered.
    #[n(4)]
    pub start: Option<ClusterTime>,
    /// The call epoch of the owner that connected the stream last.
    #[n(5)]
    pub epoch: CallEpoch,
    /// The last time that a successor resumed the stream.
    #[n(6)]
    pub resumed: Option<ClusterTime>,
    #[n(7)]
    pub end: Option<StreamEnd>,
}

impl CallStream {
    /// Whether the call's owner must have the stream connected.
    pub fn is_running(&self) -> bool {
        self.start.is_some() && self.end.is_none()
    }
}

/// When and why a stream ended.
#[derive(Debug, Clone, PartialEq, Eq, Record)]
pub struct StreamEnd {
    #[n(1)]
    pub at: ClusterTime,
    #[n(2)]
    pub cause: StreamCause,
    /// Empty unless the stream failed.
    #[n(3)]
    pub error: String,
}

/// Why a stream ended.
///
/// - `completed`: the server closed it, the call flow went on, or the call ended.
/// - `stopped`: the API stopped it.
/// - `hangup`: the bot hung up through the API.
/// - `unreachable`: the server did not accept the WebSocket.
/// - `failed`: the server died, stopped reading, or sent an invalid message.
/// - `refused`: credit ran out, or a limit was reached.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Record, Serialize, Deserialize, ToSchema)]
#[serde(rename_all = "snake_case")]
pub enum StreamCause {
    #[n(1)]
    Completed,
    #[n(2)]
    Stopped,
    #[n(3)]
    Hangup,
    #[n(4)]
    Unreachable,
    #[n(5)]
    Failed,
    #[n(6)]
    Refused,
}

/// A command about a stream.
#[derive(Debug, Clone, PartialEq, Eq, Record)]
pub enum StreamAction {
    /// Opens a listen-only stream. The reply has its number.
    #[n(1)]
    Fork(#[n(1)] CallId, #[n(2)] Stream),
    /// Ends a stream. One that has ended stays as it is.
    #[n(2)]
    Stop {
        #[n(1)]
        key: StreamKey,
        /// The call epoch, if the call's owner reports the end.
        #[n(2)]
        epoch: Option<CallEpoch>,
        #[n(3)]
        cause: StreamCause,
        #[n(4)]
        error: String,
    },
    /// A successor has connected the stream again.
    #[n(3)]
    Resumed(#[n(1)] StreamKey, #[n(2)] CallEpoch),
}

impl From<StreamAction> for crate::Command {
    fn from(action: StreamAction) -> crate::Command {
        crate::IntegrationAction::Stream(action).into()
    }
}

/// An event about a stream.
#[derive(Debug, Clone, PartialEq, Eq, Record)]
pub struct StreamEvent {
    #[n(1)]
    pub call: CallInfo,
    #[n(2)]
    pub number: u32,
    #[n(3)]
    pub kind: StreamEventKind,
    /// The stream belongs to the call's current step.
    #[n(4)]
    pub is_of_step: bool,
}

/// The type of a [`StreamEvent`].
#[derive(Debug, Clone, PartialEq, Eq, Record)]
pub enum StreamEventKind {
    /// `stream.queued`: the stream starts when the call is answered
    #[n(1)]
    Queued,
    /// `stream.started`
    #[n(2)]
    Started,
    /// `stream.resumed`
    #[n(3)]
    Resumed,
    /// `stream.stopped`
    #[n(4)]
    Stopped(#[n(1)] StreamCause),
}

impl StreamEvent {
    /// The name that subscribers see.
    pub fn name(&self) -> &'static str {
        match self.kind {
            StreamEventKind::Queued => "stream.queued",
            StreamEventKind::Started => "stream.started",
            StreamEventKind::Resumed => "stream.resumed",
            StreamEventKind::Stopped(_) => "stream.stopped",
        }
    }

    pub fn key(&self) -> StreamKey {
        StreamKey { call: self.call.id, number: self.number }
    }
}

impl AudioStreams {
    /// The streams of a call, oldest first.
    pub fn streams_of(&self, call: CallId) -> impl Iterator<Item = (StreamKey, &CallStream)> {
        let rows = self.active.range(StreamKey { call, number: 0 }..);
        rows.take_while(move |(key, _)| key.call == call).map(|(key, stream)| (*key, &**stream))
    }
}
