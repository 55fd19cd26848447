//! Submits e-mail to an SMTP relay (RFC 5321).

use std::net::IpAddr;
use std::time::Duration;

use lettre::address::{Address, Envelope};
use lettre::transport::smtp::Error;
use lettre::transport::smtp::authentication::{Credentials, Mechanism};
use lettre::transport::smtp::client::{Certificate, Tls, TlsParameters};
use lettre::transport::smtp::extension::ClientId;
use lettre::{AsyncSmtpTransport, AsyncTransport, Tokio1Executor};
use mail_builder::MessageBuilder;

use crate::system_ca::SYSTEM_CA;

/// An SMTP relay.
#[derive(Debug, Clone)]
pub struct Relay {
    /// Host name or IP address.
    pub host: String,
    /// The port.
    pub port: u16,
    /// The TLS mode.
    pub tls: MailTls,
    /// `None` if the relay trusts the node's address.
    pub login: Option<Login>,
    /// This node's host name or IP address, for `EHLO`.
    pub own_host: String,
}

/// A user name with its secret.
#[derive(Debug, Clone)]
pub enum Login {
    /// A password, for the mechanism PLAIN or LOGIN.
    Password(String, String),
    /// An OAuth access token, for the mechanism XOAUTH2.
    Token(String, String),
}

/// The TLS mode of an SMTP connection.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum MailTls {
    /// No TLS.
    None,
    /// Mandatory STARTTLS: nothing is sent without it.
    StartTls,
    /// Implicit TLS, from the start of the connection.
    Implicit,
}

/// A file's name, media type and contents.
pub type Attachment = (String, &'static str, Vec<u8>);

/// An e-mail.
#[derive(Debug, Clone)]
pub struct Email {
    /// The `Message-ID`, with angle brackets. Recipients use it to detect duplicates.
    pub id: String,
    /// The sender's address.
    pub from: String,
    /// The sender's display name.
    pub from_name: String,
    /// The recipient's address.
    pub to: String,
    /// The subject.
    pub subject: String,
    /// The plain-text body.
    pub text: String,
    /// The first attachment. [`send_with`] adds more.
    pub attachment: Option<Attachment>,
}

/// Why a mail was not accepted.
#[derive(Debug, thiserror::Error)]
pub enum MailError {
    /// The message cannot be built, for example because of a bad address.
    #[error("cannot build the e-mail: {0}")]
    InvalidMessage(String),
    /// The server cannot be reached, or refuses the mail for a reason that may concern every mail.
    #[error("{0}")]
    Refused(String),
    /// The server refuses the password or the access token, or lacks what the login needs.
    #[error("{0}")]
    LoginRefused(String),
    /// The server refuses this mail permanently, for its recipient or its size.
    #[error("{0}")]
    Rejected(String),
    /// The server did not finish the SMTP exchange in time.
    #[error("the server did not accept the mail within {} s", .0.as_secs())]
    TimedOut(Duration),
}

/// The slowest upload that the timeout allows for, in bytes per second.
const SLOWEST_UPLOAD: usize = 64 * 1024;

/// Submits a mail. The whole exchange may take `timeout`, plus the upload time of a large attachment. After an error
/// the server may have the mail all the same.
pub async fn send(relay: &Relay, email: Email, timeout: Duration) -> Result<(), MailError> {
    send_with(relay, email, Vec::new(), timeout).await
}

/// Submits a mail like [`send`], with `more` attachments after its own.
pub async fn send_with(
    relay: &Relay,
    email: Email,
    more: Vec<Attachment>,
    timeout: Duration,
) -> Result<(), MailError> {
    crate::outside::check().map_err(|closed| MailError::Refused(closed.to_string()))?;
    let envelope = envelope(&email).map_err(MailError::InvalidMessage)?;
    let message = written(email, more).map_err(|error| MailError::InvalidMessage(error.to_string()))?;
    let timeout = timeout + Duration::from_secs((message.len() / SLOWEST_UPLOAD) as u64);
    let submit = async {
        let client =
            client(relay, &server(relay).await?).map_err(|error| MailError::Refused(chain(&error)))?;
        client.send_raw(&envelope, &message).await.map(drop).map_err(|error| refusal(&error))
    };
    // lettre's own timeout covers only the TCP connect.
    tokio::time::timeout(timeout, submit).await.unwrap_or(Err(MailError::TimedOut(timeout)))
}

/// The relay's host name, so that each of its addresses is tried. While DNS fails, a last known address.
async fn server(relay: &Relay) -> Result<String, MailError> {
    let found = crate::dns::last_known::lookup(&relay.host).await;
    let found =
        found.map_err(|error| MailError::Refused(format!("cannot resolve {}: {error}", relay.host)))?;
    Ok(found
        .addresses
        .first()
        .filter(|_| found.is_stale)
        .map_or_else(|| relay.host.clone(), IpAddr::to_string))
}

/// The enhanced status codes (RFC 3463, RFC 7505) that blame the recipient or the size. A plain 550 does not: relays
/// also send it for a spent quota or a forbidden sender. Nor does 5.2.2, which can mean the sender's own mailbox.
const ABOUT_THE_MAIL: [&str; 9] =
    ["5.1.1", "5.1.2", "5.1.3", "5.1.4", "5.1.6", "5.1.10", "5.2.1", "5.2.3", "5.3.4"];

fn refusal(error: &Error) -> MailError {
    let reply = std::error::Error::source(error).map(ToString::to_string).unwrap_or_default();
    let status = reply.split_whitespace().next().unwrap_or_default();
    if error.is_permanent() && ABOUT_THE_MAIL.contains(&status) {
        return MailError::Rejected(chain(error));
    }
    // Gmail explains a refused token in a challenge, which lettre reports as an error of the client.
    if error.is_client() || error.status().is_some_and(|code| code.to_string() == "535") {
        return MailError::LoginRefused(chain(error));
    }
    MailError::Refused(chain(error))
}

/// Trusts the system's CA certificates, and the public ones that lettre has built in.
fn tls_parameters(host: &str) -> Result<TlsParameters, Error> {
    let mut builder = TlsParameters::builder(host.to_owned());
    for certificate in &SYSTEM_CA.certificates {
        builder = builder.add_root_certificate(Certificate::from_der(certificate.to_vec())?);
    }
    builder.build()
}

fn client_id(host: &str) -> ClientId {
    match host.trim_matches(['[', ']']).parse::<IpAddr>() {
        Ok(IpAddr::V4(address)) => ClientId::Ipv4(address),
        Ok(IpAddr::V6(address)) => ClientId::Ipv6(address),
        Err(_) if host.is_empty() => ClientId::default(),
        Err(_) => ClientId::Domain(host.to_owned()),
    }
}

fn client(relay: &Relay, server: &str) -> Result<AsyncSmtpTransport<Tokio1Executor>, Error> {
    // Fails only if the provider is installed already.
    let _ = rustls::crypto::ring::default_provider().install_default();
    let parameters = || tls_parameters(&relay.host);
    let tls = match relay.tls {
        MailTls::None => Tls::None,
        MailTls::StartTls => Tls::Required(parameters()?),
        MailTls::Implicit => Tls::Wrapper(parameters()?),
    };
    let client = AsyncSmtpTransport::<Tokio1Executor>::builder_dangerous(server);
    let client = client.port(relay.port).tls(tls).hello_name(client_id(&relay.own_host)).timeout(None);
    Ok(match relay.login.clone() {
        Some(Login::Password(name, password)) => client.credentials(Credentials::new(name, password)).build(),
        Some(Login::Token(name, token)) => {
            client.authentication(vec![Mechanism::Xoauth2]).credentials(Credentials::new(name, token)).build()
        }
        None => client.build(),
    })
}

fn envelope(email: &Email) -> Result<Envelope, String> {
    let address = |text: &str| text.parse::<Address>().map_err(|error| format!("{text}: {error}"));
    Envelope::new(Some(address(&email.from)?), vec![address(&email.to)?]).map_err(|error| error.to_string())
}

fn written(email: Email, more: Vec<Attachment>) -> std::io::Result<Vec<u8>> {
    let message = MessageBuilder::new()
        .message_id(printable(email.id.trim_matches(['<', '>'])))
        .from((printable(&email.from_name), email.from))
        .to(email.to)
        .subject(printable(&email.subject))
        .text_body(email.text);
    let attachments = email.attachment.into_iter().chain(more);
    let message = attachments.fold(message, |message, (name, media_type, bytes)| {
        message.attachment(media_type, printable(&name), bytes)
    });
    message.write_to_vec()
}

/// Header values carry caller names, which must not contain line breaks.
fn printable(value: &str) -> String {
    value.chars().map(|c| if c.is_control() { ' ' } else { c }).collect()
}

/// An error with its causes.
fn chain(error: &dyn std::error::Error) -> String {
    let causes = std::iter::successors(Some(error), |error| error.source());
    causes.map(ToString::to_string).collect::<Vec<_>>().join(": ")
}

#[cfg(test)]
mod tests {
    use tokio::io::{AsyncBufReadExt, AsyncWriteExt, BufReader};
    use tokio::net::TcpListener;

    use super::*;

    fn email() -> Email {
        Email {
            id: "<1@acme.example>".into(),
            from: "voicemail@provider.example".into(),
            from_name: "Eve\r\nBcc: all@acme.example".into(),
            to: "ann@acme.example".into(),
            subject: "Message from Eve\r\nBcc: all@acme.example".into(),
            text: "Hello".into(),
            attachment: Some(("message.wav".into(), "audio/wav", vec![0; 10])),
        }
    }

    #[test]
    fn a_caller_name_cannot_add_a_header() {
        let written = String::from_utf8(written(email(), Vec::new()).unwrap()).unwrap();
        assert!(!written.contains("\r\nBcc:"), "{written}");
        assert!(written.contains("Message-ID: <1@acme.example>\r\n"), "{written}");
    }

    #[test]
    fn further_attachments_follow_the_first() {
        let more = vec![("bill.pdf".to_owned(), "application/pdf", vec![1; 10])];
        let written = String::from_utf8(written(email(), more).unwrap()).unwrap();
        assert!(written.find("message.wav").unwrap() < written.find("bill.pdf").unwrap(), "{written}");
    }

    /// Sends these replies, the first as the greeting and each other after a command, and then stays silent.
    async fn server_that_stalls_after(replies: &'static [&'static str]) -> u16 {
        let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
        let port = listener.local_addr().unwrap().port();
        tokio::spawn(async move {
            let mut stream = BufReader::new(listener.accept().await.unwrap().0);
            for reply in replies {
                stream.write_all(format!("{reply}\r\n").as_bytes()).await.unwrap();
                stream.read_line(&mut String::new()).await.unwrap();
            }
            std::future::pending::<()>().await;
        });
        port
    }

    #[test]
    fn the_greeting_names_this_node() {
        let greetings =
            ["n1.example.net", "192.0.2.1", "[2001:db8::1]"].map(|host| client_id(host).to_string());
        assert_eq!(greetings, ["n1.example.net", "[192.0.2.1]", "[IPv6:2001:db8::1]"]);
    }

    #[tokio::test]
    async fn only_a_permanent_reply_about_the_mail_is_a_rejection() {
        const REPLIES: [(&[&str], bool); 8] = [
            (&["220 ready", "250 hello", "250 sender", "550 5.1.1 no such user", "221 bye"], true),
            (
                &["220 ready", "250 hello", "250 sender", "250 recipient", "552 5.3.4 too big", "221 bye"],
                true,
            ),
            (&["220 ready", "250 hello", "250 sender", "550 relaying is denied", "221 bye"], false),
            (&["220 ready", "250 hello", "250 sender", "250 recipient", "550 5.4.5 quota", "221 bye"], false),
            (&["220 ready", "250 hello", "550 5.7.30 no password login", "221 bye"], false),
            (&["220 ready", "250 hello", "553 5.1.8 unknown sender", "221 bye"], false),
            (&["220 ready", "250 hello", "250 sender", "450 try later", "221 bye"], false),
            (&["220 ready", "250 hello", "530 log in first", "221 bye"], false),
        ];
        for (replies, is_permanent) in REPLIES {
            let (port, own_host) = (server_that_stalls_after(replies).await, "n1.example.net".to_owned());
            let relay = Relay { host: "127.0.0.1".into(), port, tls: MailTls::None, login: None, own_host };
            let error = send(&relay, email(), Duration::from_secs(20)).await.unwrap_err();
            assert_eq!(matches!(error, MailError::Rejected(_)), is_permanent, "{error:?}");
        }
    }

    #[tokio::test]
    async fn a_server_that_falls_silent_at_any_step_times_out() {
        const REPLIES: [&str; 5] = ["220 ready", "250 hello", "250 sender", "250 recipient", "354 go on"];
        let plain = (0..=REPLIES.len()).map(|step| (step, MailTls::None));
        for (step, tls) in plain.chain([(0, MailTls::Implicit)]) {
            let port = server_that_stalls_after(REPLIES.get(..step).unwrap()).await;
            let relay = Relay { host: "127.0.0.1".into(), port, tls, login: None, own_host: String::new() };
            let sent = send(&relay, email(), Duration::from_millis(200)).await;
            assert!(matches!(sent, Err(MailError::TimedOut(_))), "after {step} replies: {sent:?}");
        }
    }
}
