//! The error of every exchange with another system.

use std::time::Duration;

use tandem_cluster::archive::ArchiveError;
use tandem_cluster::{ReadError, StoreFileError};
use tandem_state::Refusal;
use tandem_transport::http::HttpClientError;
use tandem_transport::smtp::MailError;
use tokio::task::JoinError;

/// The consequence of a failure for its request.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum ErrorKind {
    /// The request was not carried out, for a reason that can pass or that an administrator can repair.
    Retry,
    /// The other system refuses this very request, and would refuse it again. Other requests may succeed.
    Rejected,
    /// The request may have been carried out. An action that must happen once is looked up before it is repeated.
    OutcomeUnknown,
}

/// A failed exchange with another system, or a failed task of a job.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
#[error("{text}")]
pub struct RemoteError {
    pub kind: ErrorKind,
    /// The cause, without a secret.
    pub text: String,
    /// The HTTP status, if the request got a response.
    pub status: Option<u16>,
    /// The least wait that the other system has asked for.
    pub retry_after: Duration,
}

impl RemoteError {
    pub fn new(kind: ErrorKind, text: impl Into<String>) -> RemoteError {
        RemoteError { kind, text: text.into(), status: None, retry_after: Duration::ZERO }
    }

    /// The error for a response. Only a 4xx status says that the request was not carried out: a server error can come
    /// from a proxy, and a redirect can lead to the result.
    pub fn of_status(status: u16, text: impl Into<String>) -> RemoteError {
        let kind = match status {
            400 | 413 | 415 | 422 => ErrorKind::Rejected,
            400..=499 => ErrorKind::Retry,
            _ => ErrorKind::OutcomeUnknown,
        };
        RemoteError { status: Some(status), ..RemoteError::new(kind, text) }
    }

    pub fn is_rejected(&self) -> bool {
        self.kind == ErrorKind::Rejected
    }

    /// Whether an API has given a final 4xx response. Unlike [`RemoteError::is_rejected`], this includes a refusal of
    /// the credentials or of the URL.
    pub fn is_refused(&self) -> bool {
        self.status.is_some_and(|status| (400..500).contains(&status) && !is_inconclusive(status))
    }

    /// The same error, for a client that knows better what its system means.
    #[must_use]
    pub fn with_kind(self, kind: ErrorKind) -> RemoteError {
        RemoteError { kind, ..self }
    }

    /// The same error with the step that failed before its text.
    #[must_use]
    pub fn context(self, step: &str) -> RemoteError {
        RemoteError { text: format!("{step}: {}", self.text), ..self }
    }
}

/// Whether a response with this status is not an API's answer to the request: a redirect, an overload or a fault.
pub(crate) fn is_inconclusive(status: u16) -> bool {
    matches!(status, 300..=399 | 408 | 429 | 500..=599)
}

/// A bare text is a failure on Tandem's side, such as a wrong setting or an unreadable file.
impl From<String> for RemoteError {
    fn from(text: String) -> RemoteError {
        RemoteError::new(ErrorKind::Retry, text)
    }
}

impl From<&str> for RemoteError {
    fn from(text: &str) -> RemoteError {
        RemoteError::new(ErrorKind::Retry, text)
    }
}

/// For a caller that never repeats the request, and only shows the error.
impl From<RemoteError> for String {
    fn from(error: RemoteError) -> String {
        error.text
    }
}

/// These failures are on Tandem's side: of the cluster, of a task, or of a request that could not be started.
macro_rules! retried_errors {
    ($($error:ty),*) => {$(
        impl From<$error> for RemoteError {
            fn from(error: $error) -> RemoteError {
                RemoteError::new(ErrorKind::Retry, error.to_string())
            }
        }
    )*};
}

retried_errors!(ArchiveError, HttpClientError, JoinError, ReadError, Refusal, StoreFileError);

/// Only a request that never had a connection is known not to have arrived.
impl From<reqwest::Error> for RemoteError {
    fn from(error: reqwest::Error) -> RemoteError {
        let is_unsent = error.is_connect() || error.is_builder();
        let kind = if is_unsent { ErrorKind::Retry } else { ErrorKind::OutcomeUnknown };
        RemoteError::new(kind, tandem_transport::http::root_cause(&error).to_string())
    }
}

impl From<&MailError> for RemoteError {
    fn from(error: &MailError) -> RemoteError {
        let kind = match error {
            MailError::InvalidMessage(_) | MailError::Rejected(_) => ErrorKind::Rejected,
            MailError::LoginRefused(_) => ErrorKind::Retry,
            // `Refused` includes a connection that broke after the message.
            MailError::Refused(_) | MailError::TimedOut(_) => ErrorKind::OutcomeUnknown,
        };
        RemoteError::new(kind, error.to_string())
    }
}
