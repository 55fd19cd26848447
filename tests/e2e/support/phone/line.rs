//! The test phone's SIP transports: UDP to one server, TCP and WebSocket.

use std::io::{ErrorKind, Read, Write};
use std::net::{Ipv4Addr, SocketAddr, SocketAddrV4, TcpStream, UdpSocket};
use std::time::Duration;

use tandem_test_phones::message::Message;
use tungstenite::client::IntoClientRequest as _;
use tungstenite::{Error, WebSocket};

pub(super) enum Transport {
    Udp(UdpSocket, SocketAddrV4),
    Tcp(TcpStream, Vec<u8>),
    WebSocket(Box<WebSocket<Box<dyn Stream>>>),
}

/// The byte stream under a WebSocket.
pub trait Stream: Read + Write + Send {}
impl<S: Read + Write + Send> Stream for S {}

/// The read timeout.
const READ_TIMEOUT: Option<Duration> = Some(Duration::from_millis(20));

impl Transport {
    pub(super) fn is_udp(&self) -> bool {
        matches!(self, Transport::Udp(..))
    }

    pub(super) fn is_websocket(&self) -> bool {
        matches!(self, Transport::WebSocket(_))
    }

    /// Opens a SIP WebSocket as a browser does (RFC 7118), over the stream that `wrap_stream` returns.
    pub(super) fn connect_websocket(
        server: SocketAddr,
        wrap_stream: impl FnOnce(TcpStream) -> Box<dyn Stream>,
    ) -> (Transport, SocketAddrV4) {
        let tcp = TcpStream::connect(server).expect("the node listens for HTTP");
        let local = match tcp.local_addr().expect("an address") {
            SocketAddr::V4(local) => local,
            // Browsers use a made-up address in their messages.
            SocketAddr::V6(local) => SocketAddrV4::new(Ipv4Addr::new(192, 0, 2, 1), local.port()),
        };
        let raw_socket = tcp.try_clone().expect("a socket");
        let mut request = format!("ws://{server}/sip").into_client_request().expect("a request");
        request.headers_mut().insert("Sec-WebSocket-Protocol", "sip".parse().expect("a value"));
        let (socket, answer) = tungstenite::client(request, wrap_stream(tcp)).expect("a WebSocket");
        assert_eq!(answer.headers()["Sec-WebSocket-Protocol"], "sip");
        raw_socket.set_read_timeout(READ_TIMEOUT).expect("a timeout");
        (Transport::WebSocket(Box::new(socket)), local)
    }

    /// The transport's name in Via, and its URI parameter if it needs one.
    pub(super) fn via_name_and_param(&self) -> (&'static str, &'static str) {
        match self {
            Transport::Udp(..) => ("UDP", ""),
            Transport::Tcp(..) => ("TCP", ";transport=tcp"),
            Transport::WebSocket(_) => ("WS", ";transport=ws"),
        }
    }

    pub(super) fn write(&mut self, bytes: &[u8]) {
        match self {
            Transport::Udp(socket, server) => drop(socket.send_to(bytes, *server)),
            Transport::Tcp(stream, _) => drop(stream.write_all(bytes)),
            Transport::WebSocket(socket) => drop(socket.send(String::from_utf8_lossy(bytes).as_ref().into())),
        }
    }

    /// Sends a response. Over UDP it goes to the address in the request's Via.
    pub(super) fn respond(&mut self, request: &Message, bytes: &[u8]) {
        let via =
            request.get("Via").and_then(|via| via.split([' ', ';']).nth(1)?.parse::<SocketAddrV4>().ok());
        match (self, via) {
            (Transport::Udp(socket, _), Some(via)) => drop(socket.send_to(bytes, via)),
            (transport, _) => transport.write(bytes),
        }
    }

    /// Returns the messages that arrive within the read timeout. Panics if the connection fails.
    pub(super) fn read(&mut self) -> Vec<Message> {
        let mut buffer = [0_u8; 65_536];
        match self {
            Transport::Udp(socket, _) => {
                socket.set_read_timeout(READ_TIMEOUT).expect("a timeout");
                let Ok(length) = socket.recv(&mut buffer) else { return Vec::new() };
                vec![Message::parse(&buffer[..length]).expect("the node sends valid SIP")]
            }
            Transport::Tcp(stream, bytes) => {
                stream.set_read_timeout(READ_TIMEOUT).expect("a timeout");
                match stream.read(&mut buffer) {
                    Ok(length) => bytes.extend(&buffer[..length]),
                    Err(error) if matches!(error.kind(), ErrorKind::WouldBlock | ErrorKind::TimedOut) => {}
                    Err(error) => panic!("the node closed the connection: {error}"),
                }
                std::iter::from_fn(|| frame(bytes)).collect()
            }
            Transport::WebSocket(socket) => match socket.read() {
                Ok(message) if message.is_text() => {
                    vec![Message::parse(&message.into_data()).expect("the node sends valid SIP")]
                }
                Ok(_) => Vec::new(),
                Err(Error::Io(error))
                    if matches!(error.kind(), ErrorKind::WouldBlock | ErrorKind::TimedOut) =>
                {
                    Vec::new()
                }
                Err(error) => panic!("the node closed the WebSocket: {error}"),
            },
        }
    }
}

/// Takes one message off the stream, framed by Content-Length (RFC 3261 section 18.3).
pub fn frame(bytes: &mut Vec<u8>) -> Option<Message> {
    let junk = bytes.iter().take_while(|byte| matches!(byte, b'\r' | b'\n')).count();
    bytes.drain(..junk);
    let head = bytes.windows(4).position(|four| four == b"\r\n\r\n")? + 4;
    let message = Message::parse(&bytes[..head]).expect("the node sends valid SIP");
    let length: usize =
        message.get("Content-Length").expect("Content-Length on a stream").parse().expect("a length");
    if bytes.len() < head + length {
        return None;
    }
    let whole: Vec<u8> = bytes.drain(..head + length).collect();
    Message::parse(&whole)
}
