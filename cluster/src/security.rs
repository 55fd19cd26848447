//! The cluster's secrets: cluster keys, the CA and its certificates, TLS between nodes, and encryption at rest.

pub(crate) mod ca_replacement;
pub(crate) mod encryption;
pub(crate) mod former_credentials;
pub(crate) mod keys;
pub(crate) mod renewal;
pub(crate) mod secrets;
pub(crate) mod storage_key;
pub(crate) mod tls;
