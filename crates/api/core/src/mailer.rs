//! The API's interface to the provider's mail relays.

use std::future::Future;
use std::pin::Pin;

/// The result of [`Mailer::send`]. The error says why no relay accepted the mail.
pub type MailFuture<'a> = Pin<Box<dyn Future<Output = Result<(), String>> + Send + 'a>>;

/// A plain-text e-mail with a secret link. It has no `Debug`, so that the link cannot reach a log.
#[derive(Clone)]
pub struct LinkMail {
    /// A unique value for the `Message-ID`.
    pub id: String,
    /// The sender's display name.
    pub sender: String,
    /// The sender's address, if it is not the relay's.
    pub from: Option<String>,
    /// The recipient's address.
    pub to: String,
    /// The subject.
    pub subject: String,
    /// The body.
    pub text: String,
}

/// Sends invitations and password resets.
pub trait Mailer: Send + Sync {
    /// Submits a mail at once. Completes when a relay has accepted it, or when all have failed.
    fn send(&self, mail: LinkMail) -> MailFuture<'_>;
}
