//! The runtime of the switch. This crate runs the pure state machines of `tandem_switching` as supervised actors, and
//! connects them to the SIP sockets, the RTP workers, the Raft log and the clock. An actor owns one machine and no
//! logic: it turns a message into an input, runs the machine and executes its outputs.
//!
//! The supervision tree is `Node` -> `Endpoint`, `Follower`, `MediaControl`, `Tenants` -> `Tenant` -> calls and
//! registrations. No other crate uses ractor. RTP never passes through an actor, so an actor's panic does not interrupt
//! media.
//!
//! | Folder or file | Contents |
//! |---|---|
//! | `switch` | [`start`], and the [`Switch`] handle for the API and the binary |
//! | `supervision` | Supervisors, the shared actor loop, and the slots that survive a panic |
//! | `sip` | Sockets, endpoint actors, dialog lookup, fencing, out-of-dialog requests, SIP trace |
//! | `calls` | Effects of call machines, takeover, drain, scheduled calls, webhooks |
//! | `registrations` | Effects of binding machines, OPTIONS pings to phones |
//! | `presence` | BLF, MWI, check-sync and instant messages |
//! | `trunks` | DNS, OPTIONS pings, trunk registration, rate decks, trunk tests |
//! | `media` | Prompts, voicemail and call recordings, fax |
//! | `mailbox` | Whether a tenant has room for voicemail or a fax |
//! | `hep` | Copies of SIP messages and RTCP reports for Homer |
//! | `peers` | Messages between nodes that bypass the Raft log |
//! | `survival` | The second set of machines, for calls without a quorum |
//! | `follower` | Reactions to committed Raft log entries |
//! | `node`, `environment` | This node's lease, clocks and proposals, and the context of a decision |
//!
//! Start reading at `switch/start.rs`, which wires everything together. Then follow an INVITE through `sip/receive.rs`,
//! `sip/endpoint.rs`, `supervision/machine_actor.rs` and `calls/ports.rs`. Restarts are in `supervision/tenants.rs`.

mod calls;
mod environment;
mod follower;
mod freezes;
mod hep;
mod mailbox;
mod media;
mod metric;
mod node;
mod peers;
mod presence;
mod registrations;
mod sip;
mod supervision;
mod survival;
mod switch;
mod trunks;

pub use calls::control::CallControlError;
pub use calls::hangup::CallHangupError;
pub use calls::node_share::probed_pairs;
pub use media::fax::has_fax_program;
pub use media::g729::has_g729_program;
pub use sip::gate::SIP_PROBE;
pub use sip::service_addresses::ServiceAddresses;
pub use sip::trace::{TRACE_MESSAGES_MAX, TraceEntry, TraceFilter};
pub use supervision::services::Services;
pub use switch::{Config, StartError, Switch, start};
pub use tandem_switching::call::Settings as CallSettings;
pub use tandem_switching::registrar::RegistrarLimits;
pub use tandem_switching::routing::explain::{CallDestination, Explanation, Member, Outcome, Ring};
pub use tandem_switching::routing::impact;
pub use tandem_switching::routing::rating::below_cost::Loss;
pub use tandem_transport::sip::{Certificate, ClientCertificate, Stream};
