//! The supervision tree of a node: `Node` -> `Endpoint`, `Follower`, `MediaControl`, `Tenants` -> `Tenant` -> calls and
//! registrations. Each actor owns one pure machine and no logic: a message becomes an input, the machine runs, its
//! outputs are carried out.
//!
//! The only crate that names ractor. Start reading at [`start`] and `endpoint`, then `machine_actor` (the shared loop) and
//! `tenants` (restarts). RTP never passes through here; media does not share an actor's fate.

mod calls;
mod environment;
mod follower;
mod freezes;
mod media;
mod metric;
mod node;
mod peers;
mod presence;
mod registrations;
mod sip;
mod supervision;
mod switch;
mod trunks;

pub use calls::hangup::NotHungUp;
pub use media::fax::has_fax_program;
pub use sip::service_addresses::Service;
pub use sip::trace::{Traced, Wanted};
pub use supervision::services::Services;
pub use switch::{Config, StartError, Switch, start};
pub use tandem_switching::routing::explain::{Explained, Outcome};
pub use tandem_transport::sip::{Certificate, Stream};
