//! Compatibility with released names, data and binaries.

mod released;
mod rolling;
mod surface;
mod versions;
