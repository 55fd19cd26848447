//! The supervision tree of a node: `Node` -> `Endpoint`, `Follower`, `MediaControl`, `Tenants` -> `Tenant` -> calls and
//! registrations. Each actor owns one pure machine and no logic: a message becomes an input, the machine runs, its
//! outputs are carried out.
//!
//! The only crate that names ractor. Start reading at [`start`] and `endpoint`, then `machine_actor` (the shared loop) and
//! `tenants` (restarts). RTP never passes through here; media does not share an actor's fate.

mod addresses;
mod alarm;
mod appointments;
mod calendars;
mod calls;
mod counted;
mod desks;
mod dialogs;
mod drain;
mod endpoint;
mod endpoints;
mod errands;
mod faxes;
mod flow;
mod follower;
mod gate;
mod hops;
mod hosts;
mod intensity;
mod invoices;
mod lamps;
mod machine_actor;
mod mails;
mod media;
mod node;
mod peers;
mod periods;
mod phone_status;
mod pings;
mod ports;
mod price_lists;
mod questions;
mod recordings;
mod registrations;
mod registry;
mod servers;
mod services;
mod shared;
mod sign_ups;
mod slot;
mod sounds;
mod stalls;
mod switch;
mod takeover;
mod tenants;
mod texts;
mod trace;
mod watches;
mod wire;

pub use addresses::Service;
pub use faxes::has_fax_program;
pub use services::Services;
pub use switch::{Config, NotHungUp, StartError, Switch, start};
pub use tandem_switching::explain::{Explained, Outcome};
pub use tandem_transport::sip::{Certificate, Stream};
pub use trace::{Traced, Wanted};
