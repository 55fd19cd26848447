//! RTP and RTCP state machines, without sockets, clocks or threads.
//!
//! A [`plan::MediaPlan`] lists the ends of a session (one per media stream and remote party) and the links between
//! them. A [`relay::Relay`] executes the plan one packet at a time. Each end's incoming stream is validated and counted
//! ([`stream::IncomingStream`]). Each outgoing stream has its own SSRC, sequence numbers and timestamps
//! ([`stream::OutgoingStream`]), so a receiver never notices a change of source. [Processors](processor) play prompts,
//! record, transcode and detect DTMF; [conferences](conference) mix audio across sessions. RTCP terminates at each leg
//! ([`rtcp`]). [`quality`] derives the CDR's quality metrics from the counters.
//!
//! The crate knows nothing about sockets or the identity of the parties. Time (microseconds of any monotonic clock),
//! addresses and random seeds are arguments. Packets are relayed without allocation or locks.
//!
//! Start reading at [`plan`], then [`relay`].

pub mod audio;
pub mod band;
pub mod codec;
pub mod conference;
pub mod external;
pub mod g711;
pub mod ice;
pub mod latch;
pub mod line_test;
pub mod packet;
pub mod plan;
pub mod processor;
pub mod quality;
pub mod relay;
pub mod rtcp;
pub mod srtp;
pub mod stream;
pub mod track;
pub mod udptl;

pub use plan::{EndId, EndPlan, Link, MediaPlan};
pub use relay::{EndCounters, Forward, Relay};
