//! A tenant's configuration and logins, and its way into and out of a cluster.

mod archive;
mod changes;
mod configuration;
mod cutover;
mod imports;
mod logins;
mod moves;
mod trash;
