//! The types that all subjects use. This group owns no table.
//!
//! - [`bounds`]: limits on sizes
//! - [`escape`]: escaping of text
//! - [`ids`]: IDs, times and amounts of money
//! - [`legacy`]: the macro behind each subject's module `legacy`
//! - [`names`]: display names

pub mod bounds;
pub mod escape;
pub mod ids;
pub(crate) mod legacy;
pub mod names;
