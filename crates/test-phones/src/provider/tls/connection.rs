//! One non-blocking TLS connection that carries SIP messages.

use crate::arrival;
use crate::message::Message;
use rustix::io::Errno;
use rustix::net::{AddressFamily, SocketFlags, SocketType};
use rustls::{ClientConfig, ClientConnection};
use std::io::{self, ErrorKind, Read as _, Write as _};
use std::net::{IpAddr, Ipv4Addr, SocketAddrV4, TcpStream};
use std::sync::Arc;
use std::time::Instant;

pub(super) struct Connection {
    pub(super) socket: TcpStream,
    pub(super) local: SocketAddrV4,
    tls: ClientConnection,
    /// The start of a message whose end has not arrived.
    partial: Vec<u8>,
}

impl Connection {
    /// Starts to connect. Messages can be sent at once, and leave after the handshake.
    pub(super) fn open(
        source: Ipv4Addr,
        server: SocketAddrV4,
        config: Arc<ClientConfig>,
    ) -> io::Result<Self> {
        let flags = SocketFlags::NONBLOCK | SocketFlags::CLOEXEC;
        let socket =
            TcpStream::from(rustix::net::socket_with(AddressFamily::INET, SocketType::STREAM, flags, None)?);
        socket.set_nodelay(true)?;
        arrival::enable(&socket)?;
        rustix::net::bind(&socket, &SocketAddrV4::new(source, 0))?;
        match rustix::net::connect(&socket, &server) {
            Ok(()) | Err(Errno::INPROGRESS) => {}
            Err(error) => return Err(error.into()),
        }
        let local = SocketAddrV4::new(source, socket.local_addr()?.port());
        let tls = ClientConnection::new(config, IpAddr::V4(*server.ip()).into()).map_err(io::Error::other)?;
        Ok(Connection { socket, local, tls, partial: Vec::new() })
    }

    pub(super) fn is_established(&self) -> bool {
        !self.tls.is_handshaking()
    }

    pub(super) fn send(&mut self, message: &Message) -> io::Result<()> {
        self.tls.writer().write_all(&message.to_bytes())?;
        self.flush()
    }

    fn flush(&mut self) -> io::Result<()> {
        while self.tls.wants_write() {
            if unless_blocked(self.tls.write_tls(&mut self.socket))?.is_none() {
                break;
            }
        }
        Ok(())
    }

    /// Reads and writes until the socket blocks, and passes on each message with the time of its arrival. The end of
    /// the stream is an error.
    pub(super) fn exchange(&mut self, mut deliver: impl FnMut(Message, Instant)) -> io::Result<()> {
        let mut buffer = [0; 8_192];
        while let Some(arrival) = unless_blocked(arrival::receive(&self.socket, &mut buffer))? {
            if arrival.length == 0 {
                return Err(ErrorKind::UnexpectedEof.into());
            }
            self.decrypt(buffer.get(..arrival.length).unwrap_or_default())?;
            while let Some(message) = take_message(&mut self.partial)? {
                deliver(message, arrival.at);
            }
        }
        self.flush()
    }

    fn decrypt(&mut self, mut records: &[u8]) -> io::Result<()> {
        // After a close_notify, rustls reads nothing more.
        while !records.is_empty() && self.tls.read_tls(&mut records)? > 0 {
            self.tls.process_new_packets().map_err(io::Error::other)?;
            unless_blocked(self.tls.reader().read_to_end(&mut self.partial))?;
        }
        Ok(())
    }
}

fn unless_blocked<T>(result: io::Result<T>) -> io::Result<Option<T>> {
    match result {
        Err(error) if error.kind() == ErrorKind::WouldBlock => Ok(None),
        other => other.map(Some),
    }
}

/// Removes the first message from a stream's bytes, if it is complete (RFC 3261 section 18.3). Skips keep-alives.
fn take_message(bytes: &mut Vec<u8>) -> io::Result<Option<Message>> {
    bytes.drain(..bytes.len() - bytes.trim_ascii_start().len());
    let Some(head) = bytes.windows(4).position(|end| end == b"\r\n\r\n").map(|at| at + 4) else {
        return Ok(None);
    };
    let not_sip = || io::Error::other("not SIP");
    let mut message = bytes.get(..head).and_then(Message::parse).ok_or_else(not_sip)?;
    let length: usize =
        message.get("Content-Length").and_then(|length| length.parse().ok()).ok_or_else(not_sip)?;
    let Some(body) = bytes.get(head..head.saturating_add(length)) else { return Ok(None) };
    message.body = String::from_utf8_lossy(body).into_owned();
    bytes.drain(..head + length);
    Ok(Some(message))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn messages_are_cut_from_a_stream_that_arrives_byte_by_byte() {
        let notify = Message::request("NOTIFY", "sip:a").with_sdp("one\r\n\r\ntwo").to_bytes();
        let ping = Message::request("OPTIONS", "sip:a").to_bytes();
        let (mut partial, mut bodies) = (Vec::new(), Vec::new());
        for byte in [b"\r\n\r\n".to_vec(), notify, b"\r\n".to_vec(), ping].concat() {
            partial.push(byte);
            bodies.extend(take_message(&mut partial).unwrap().map(|message| message.body));
        }
        assert_eq!(bodies, ["one\r\n\r\ntwo", ""]);
        assert!(partial.is_empty());
    }

    #[test]
    fn a_message_without_a_length_ends_the_connection() {
        assert!(take_message(&mut b"OPTIONS sip:a SIP/2.0\r\nCSeq: 1 OPTIONS\r\n\r\n".to_vec()).is_err());
    }
}
