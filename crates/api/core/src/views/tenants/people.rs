//! JSON types for adding people.

use serde::{Deserialize, Serialize};
use tandem_state::Message;
use tandem_state::config::UserRole;
use utoipa::ToSchema;

use crate::views::ImportColumnView;

/// A person to add to a tenant.
#[derive(Debug, Clone, Default, PartialEq, Eq, Deserialize, ToSchema)]
#[serde(default, deny_unknown_fields)]
pub struct NewPerson {
    /// Extension. The number of the person's extension. Required. Example: `"231"`.
    pub extension: String,
    /// Name. The name of the extension and of the user. Required. Example: `"Priya Shah"`.
    pub name: String,
    /// E-mail address. The login, which also gets the voicemail. Without one, no user is created.
    /// Example: `"priya@example.com"`.
    pub email: String,
    /// Role. The role of a new user.
    pub role: UserRole,
    /// Language. The language of a new user's e-mails. If omitted, it is the tenant's. Example: `"de"`.
    pub language: String,
    /// MAC address. That of the person's desk phone. Example: `"00:15:65:aa:bb:31"`.
    pub mac: String,
    /// Vendor. The phone's manufacturer. Most models imply it. Example: `"yealink"`.
    pub vendor: String,
    /// Model. Required with a MAC address, unless the tenant has that phone in stock. Example: `"t54w"`.
    pub model: String,
    /// DID. One of the tenant's DIDs, which is then routed to the extension. Example: `"+442079460131"`.
    pub did: String,
    /// Location. The name or display name of the extension's location. Example: `"leeds"`.
    pub location: String,
    /// Mobile number. For an extension that has none. Example: `"+447700900123"`.
    pub mobile: String,
    /// Ring groups. The names or display names of those that the person joins. Example: `["sales"]`.
    pub groups: Vec<String>,
    /// Queues. The names or display names of those that the person joins. Example: `["support"]`.
    pub queues: Vec<String>,
}

/// A person who was added, or would be.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct AddedPersonView {
    /// Extension. The extension's number. Example: `"231"`.
    pub extension: String,
    /// Name. The person's name. Example: `"Priya Shah"`.
    pub name: String,
    /// E-mail address. The login, or empty. Example: `"priya@example.com"`.
    pub email: String,
    /// MAC address. That of the desk phone, or empty. Example: `"001565aabb31"`.
    pub mac: String,
    /// Phone. The vendor and model of the desk phone, or empty. Example: `"yealink t54w"`.
    pub phone: String,
    /// DID. The DID that is routed to the extension, or empty. Example: `"+442079460131"`.
    pub did: String,
    /// Location. The display name of the location, or empty. Example: `"Leeds Office"`.
    pub location: String,
    /// New extension. The extension did not exist.
    pub new_extension: bool,
    /// New user. The user did not exist. Only a new user gets a welcome e-mail.
    pub new_user: bool,
    /// Notes. Effects that are easy to overlook. Example: `["has no e-mail address, and gets no login"]`.
    pub notes: Vec<String>,
    /// Note messages. `notes`, each with its code and parameters.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub note_messages: Vec<Message>,
    /// Mailed. A mail relay has accepted the welcome e-mail.
    pub mailed: bool,
    /// Mail error. Why the welcome e-mail was not sent, or `null`. Example: `"no mail relay is configured"`.
    pub mail_error: Option<String>,
    /// Mail error message. `mail_error` with its code and parameters.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub mail_error_message: Option<Message>,
    /// Retrying. The welcome e-mail was not sent, and Tandem keeps trying while its link works.
    pub retrying: bool,
    /// Link. If the e-mail was not sent, the address at which the user chooses a password. Otherwise it is empty, as it
    /// is for an unconfirmed user. Example: `"https://n1.example.com:8080/#reset=tandem_5f0c1d2e3a4b"`.
    pub link: String,
}

/// The result of an import of people.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct PeopleImportView {
    /// People. One for each row of the file.
    pub people: Vec<AddedPersonView>,
    /// Columns. How each column of the file was understood.
    pub columns: Vec<ImportColumnView>,
    /// Notes. Messages about lines and sheets that were left out. Example: `[]`.
    pub notes: Vec<String>,
    /// Note messages. `notes`, each with its code and parameters.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub note_messages: Vec<Message>,
}

impl AddedPersonView {
    pub fn note(&mut self, message: Message) {
        self.notes.push(message.text.clone());
        self.note_messages.push(message);
    }

    pub fn set_mail_error(&mut self, error: Option<Message>) {
        self.mail_error = error.as_ref().map(|error| error.text.clone());
        self.mail_error_message = error;
    }
}
