//! The supervision tree: the root, the supervisors of tenants and of services, and the actor that runs a machine.

pub(crate) mod handle;
pub(crate) mod intensity;
mod journal;
pub(crate) mod machine_actor;
pub(crate) mod registry;
pub(crate) mod root;
pub(crate) mod services;
pub(crate) mod slot;
pub(crate) mod tenants;
pub(crate) mod timer;
