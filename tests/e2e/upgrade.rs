//! Compatibility with released names, data and binaries.

mod migration;
mod released;
mod rolling;
mod surface;
mod versions;
