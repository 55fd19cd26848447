//! The cluster's secrets: cluster keys, the CA and its certificates, and TLS between nodes.

pub(crate) mod keys;
pub(crate) mod renewal;
pub(crate) mod secrets;
pub(crate) mod tls;
