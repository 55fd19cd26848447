//! On-disk storage: segment files, the archive built on them, content-addressed files, and disk health.
//!
//! It knows no Raft and no peers: `tandem-cluster` gives it the records, and fetches what it lacks. It is the only
//! crate that uses sled. Start reading at [`segment`], then [`archive`].

pub mod archive;
pub mod bundles;
pub mod checked_file;
pub mod damage;
pub mod disk;
pub mod fetch;
pub mod files;
pub mod growth;
pub mod health;
mod legacy;
pub mod segment;
pub mod thread;
pub mod version;
