//! On-disk storage: segment files, the archive built on them, content-addressed files, and disk health.

pub mod archive;
pub(crate) mod bundles;
pub(crate) mod checked_file;
pub(crate) mod damage;
pub mod disk;
pub(crate) mod fetch;
pub(crate) mod files;
pub(crate) mod growth;
pub(crate) mod health;
pub(crate) mod segment;
pub(crate) mod thread;
