//! The request for an e-mail with a voicemail message or an invoice. Putting one queues it in the [`crate::outbox`].
//! Only versions before 5 also keep it as a resource.

use serde::{Deserialize, Serialize};
use tandem_encoding::Record;
use utoipa::ToSchema;

use crate::bounds::MESSAGES_MAX;
use crate::config::{Kind, Reference, Resource, ValidationError, check_email};

/// A queued e-mail that carries a voicemail message or an invoice. It is removed when a mail relay has accepted it.
#[derive(Debug, Clone, Default, PartialEq, Eq, Record, Serialize, Deserialize, ToSchema)]
#[serde(default, deny_unknown_fields)]
pub struct Mail {
    /// Message ID. The ID of the voicemail message to send, or `invoice-` followed by the invoice number.
    /// Example: `"invoice-17"`.
    #[n(1)]
    pub message: String,
    /// Recipient. The e-mail address to send to. Example: `"ann@example.com"`.
    #[n(2)]
    pub to: String,
}

/// The key prefix of invoice mails. No voicemail ID starts with it.
const INVOICE: &str = "invoice-";

impl Mail {
    /// The value of `message` for the mail to the `nth` address of a voicemail's mailbox, counted from 0.
    pub fn of_voicemail(id: &str, nth: usize) -> String {
        if nth == 0 { id.to_owned() } else { format!("{id}.{nth}") }
    }

    /// The ID of the voicemail in a value of `message`.
    pub fn voicemail_in(message: &str) -> &str {
        message.split_once('.').map_or(message, |(id, _)| id)
    }

    /// The value of `message` for the mail that carries this invoice.
    pub fn of_invoice(number: &str) -> String {
        format!("{INVOICE}{number}")
    }

    /// The invoice number, if the mail carries an invoice.
    pub fn invoice(&self) -> Option<&str> {
        Mail::invoice_in(&self.message)
    }

    /// The invoice number in a value of `message`.
    pub fn invoice_in(message: &str) -> Option<&str> {
        message.strip_prefix(INVOICE)
    }
}

impl Resource for Mail {
    const NOUN: &'static str = "mail";
    const KEY: &'static str = "message";
    const MAX: usize = MESSAGES_MAX;
    const CASCADES: bool = true;

    fn key(&self) -> &str {
        &self.message
    }

    fn check(&self) -> Result<(), ValidationError> {
        check_email("to", &self.to)
    }

    fn refers_to(&self) -> Vec<Reference> {
        let invoice = self.invoice().map(|number| (Kind::Invoice, number.to_owned()));
        let (kind, key) =
            invoice.unwrap_or_else(|| (Kind::VoicemailMessage, Mail::voicemail_in(&self.message).to_owned()));
        vec![Reference { kind, key }]
    }
}
