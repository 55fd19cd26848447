//! An SMTP sink, which keeps the latest mails and delivers none.

use std::collections::VecDeque;
use std::io;
use std::sync::{Arc, Mutex};

use mail_parser::{MessageParser, MimeHeaders};
use serde::Serialize;
use tokio::io::{AsyncBufReadExt, AsyncReadExt, AsyncWriteExt, BufReader, Take};
use tokio::net::{TcpListener, TcpStream};

use crate::lock;

const MAILS_MAX: usize = 500;
const SESSION_BYTES_MAX: u64 = 64 * 1024 * 1024;

/// A received mail.
#[derive(Debug, Clone, Default, Serialize)]
pub struct Mail {
    /// The envelope's recipients.
    pub to: Vec<String>,
    pub subject: String,
    pub text: String,
    /// The file names of the attachments.
    pub attachments: Vec<String>,
}

/// The received mails, newest first.
pub(crate) type Mailbox = Arc<Mutex<VecDeque<Mail>>>;

pub(crate) async fn receive(listener: TcpListener, mailbox: Mailbox) -> io::Result<()> {
    loop {
        let (stream, _) = listener.accept().await?;
        tokio::spawn(Session(BufReader::new(stream.take(SESSION_BYTES_MAX))).run(mailbox.clone()));
    }
}

struct Session(BufReader<Take<TcpStream>>);

impl Session {
    async fn run(mut self, mailbox: Mailbox) -> io::Result<()> {
        let mut to = Vec::new();
        self.say("220 Tandem sandbox").await?;
        loop {
            let line = String::from_utf8_lossy(&self.line().await?).into_owned();
            match line.get(..4).unwrap_or_default().to_ascii_uppercase().as_str() {
                "MAIL" | "RSET" => to.clear(),
                "RCPT" => to.extend(line.split(['<', '>']).nth(1).map(str::to_owned)),
                "DATA" => {
                    let mail = parse(std::mem::take(&mut to), &self.message().await?);
                    lock(&mailbox).push_front(mail);
                    lock(&mailbox).truncate(MAILS_MAX);
                }
                "QUIT" => return self.say("221 Bye").await,
                _ => {}
            }
            self.say("250 OK").await?;
        }
    }

    async fn message(&mut self) -> io::Result<Vec<u8>> {
        self.say("354 Send the message").await?;
        let mut message = Vec::new();
        loop {
            match self.line().await?.as_slice() {
                b".\r\n" => return Ok(message),
                line => message.extend_from_slice(line.strip_prefix(b".").unwrap_or(line)),
            }
        }
    }

    async fn line(&mut self) -> io::Result<Vec<u8>> {
        let mut line = Vec::new();
        match self.0.read_until(b'\n', &mut line).await? {
            0 => Err(io::ErrorKind::UnexpectedEof.into()),
            _ => Ok(line),
        }
    }

    async fn say(&mut self, reply: &str) -> io::Result<()> {
        self.0.get_mut().get_mut().write_all(format!("{reply}\r\n").as_bytes()).await
    }
}

fn parse(to: Vec<String>, raw: &[u8]) -> Mail {
    let Some(message) = MessageParser::default().parse(raw) else { return Mail { to, ..Mail::default() } };
    Mail {
        to,
        subject: message.subject().unwrap_or_default().into(),
        text: message.body_text(0).unwrap_or_default().replace("\r\n", "\n"),
        attachments: message
            .attachments()
            .filter_map(|part| part.attachment_name())
            .map(str::to_owned)
            .collect(),
    }
}
