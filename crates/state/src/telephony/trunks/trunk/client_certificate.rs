//! The certificate that a trunk's carrier gets if it asks for one.

use tandem_callflow::reason;

use super::{Trunk, ValidationError};
use crate::certificates::is_certificate_name;

/// The meaning of a trunk's `client_certificate`.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum ClientCertificateChoice<'a> {
    Node,
    None,
    /// The cluster's certificate for this DNS name.
    Named(&'a str),
}

impl Trunk {
    /// `None` if the operator has not chosen.
    pub fn client_certificate_choice(&self) -> Option<ClientCertificateChoice<'_>> {
        match self.client_certificate.as_deref()? {
            "" => None,
            "node" => Some(ClientCertificateChoice::Node),
            "none" => Some(ClientCertificateChoice::None),
            name => Some(ClientCertificateChoice::Named(name)),
        }
    }

    pub(super) fn check_client_certificate(&self) -> Result<(), ValidationError> {
        match self.client_certificate_choice() {
            Some(ClientCertificateChoice::Named(name)) if !is_certificate_name(name) => {
                Err(ValidationError::new(
                    "client_certificate",
                    reason!(BadHost, "is not `node`, `none` or a DNS name in lower case"),
                ))
            }
            _ => Ok(()),
        }
    }
}
