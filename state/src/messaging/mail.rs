//! E-mails that are to be sent.

use serde::{Deserialize, Serialize};
use tandem_encoding::Record;
use utoipa::ToSchema;

use crate::bounds::MESSAGES_MAX;
use crate::config::{Kind, Reference, Resource, Unfit, check_email};

/// A message in a voicemail that its owner wants by e-mail, or an invoice. It is removed when a server has taken that.
#[derive(Debug, Clone, Default, PartialEq, Eq, Record, Serialize, Deserialize, ToSchema)]
#[serde(default, deny_unknown_fields)]
pub struct Mail {
    /// The id of the message; of an invoice [`Mail::of_invoice`].
    #[n(1)]
    pub message: String,
    /// The address.
    #[n(2)]
    pub to: String,
}

/// No message's id begins so.
const INVOICE: &str = "invoice-";

impl Mail {
    /// What stands for the id of a message when an invoice is sent.
    pub fn of_invoice(number: &str) -> String {
        format!("{INVOICE}{number}")
    }

    /// The number of the invoice that is sent, if it is one.
    pub fn invoice(&self) -> Option<&str> {
        self.message.strip_prefix(INVOICE)
    }
}

impl Resource for Mail {
    const NOUN: &'static str = "mail";
    const KEY: &'static str = "message";
    const MAX: usize = MESSAGES_MAX;
    const GOES_ALONG: bool = true;

    fn key(&self) -> &str {
        &self.message
    }

    fn check(&self) -> Result<(), Unfit> {
        check_email("to", &self.to)
    }

    fn refers_to(&self) -> Vec<Reference> {
        let invoice = self.invoice().map(|number| (Kind::Invoice, number.to_owned()));
        let (kind, key) = invoice.unwrap_or_else(|| (Kind::Message, self.message.clone()));
        vec![Reference { kind, key }]
    }
}
