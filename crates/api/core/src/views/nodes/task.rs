//! JSON types for the outbox.

use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

/// The kind of a task: buying the numbers of an `order`, a `port` order, the `release` of a number, a `payment` or its
/// refund, a `card_removal`, a handset's `redirect`, a `mail` about one of those, a `voicemail_mail` (also for a fax),
/// an `invoice_mail`, an `invitation`, a `transcript`, or the `redelivery` of a skipped item.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(rename_all = "snake_case")]
pub enum TaskKind {
    Order,
    Port,
    Release,
    Payment,
    CardRemoval,
    Redirect,
    Mail,
    VoicemailMail,
    InvoiceMail,
    Transcript,
    Redelivery,
    Invitation,
    MissedCall,
}

/// An unfinished task at another system.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct TaskView {
    /// Kind. The task's purpose. Example: `"order"`.
    pub kind: TaskKind,
    /// Tenant. The tenant that the task concerns, or `null`. Example: `"acme"`.
    pub tenant: Option<String>,
    /// Subject. The ID of the order, port order, payment, card, mail, link, audio or skipped item, the phone or
    /// invoice number, or the MAC address. Example: `"1798313115123"`.
    pub subject: String,
    /// Destination. The name of the supplier, gateway, service or receiver, or `e-mail`. Example: `"telnyx"`.
    pub destination: String,
    /// Since. When the task was queued.
    #[schema(format = DateTime)]
    pub since: String,
    /// Error. The last failure, or `null` if the task only waits for the other system.
    /// Example: `"the server responded with 503 Service Unavailable"`.
    pub error: Option<String>,
}
