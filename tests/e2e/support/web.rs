//! A mock HTTP server that stands in for a customer's or provider's endpoint, such as a webhook receiver.

use std::io::{Read as _, Write as _};
use std::net::{SocketAddr, TcpListener, TcpStream};
use std::sync::mpsc::{Receiver, channel};

/// A request that the server received.
#[derive(Debug, Clone)]
pub struct ReceivedRequest {
    head: String,
    pub body: String,
}

impl ReceivedRequest {
    /// Returns `None` if the client disconnects first, as a killed node does.
    fn read(stream: &mut TcpStream) -> Option<ReceivedRequest> {
        let mut read = Vec::new();
        loop {
            let mut part = [0; 4096];
            let length = stream.read(&mut part).ok().filter(|length| *length > 0)?;
            read.extend_from_slice(&part[..length]);
            let text = String::from_utf8_lossy(&read).into_owned();
            let Some((head, body)) = text.split_once("\r\n\r\n") else { continue };
            let received = ReceivedRequest { head: head.to_owned(), body: body.to_owned() };
            if received.header("content-length").is_none_or(|length| length.parse() == Ok(body.len())) {
                return Some(received);
            }
        }
    }

    /// The method and path, such as `POST /cdrs`.
    pub fn request_line(&self) -> &str {
        self.head.split(" HTTP/").next().unwrap_or_default()
    }

    pub fn header(&self, name: &str) -> Option<&str> {
        let lines = self.head.lines().filter_map(|line| line.split_once(": "));
        lines.into_iter().find(|(key, _)| key.eq_ignore_ascii_case(name)).map(|(_, value)| value)
    }
}

/// Answers each request with the status and JSON that `handler` returns. With a 3xx status, the text is also the
/// `Location`. Returns the server's address and a channel of the received requests.
pub fn serve(
    handler: impl Fn(&ReceivedRequest) -> (u16, String) + Send + 'static,
) -> (SocketAddr, Receiver<ReceivedRequest>) {
    let listener = TcpListener::bind("127.0.0.1:0").expect("a port");
    let (at, (sender, received)) = (listener.local_addr().expect("an address"), channel());
    std::thread::spawn(move || {
        for stream in listener.incoming() {
            let Ok(mut stream) = stream else { return };
            let Some(request) = ReceivedRequest::read(&mut stream) else { continue };
            let (status, body) = handler(&request);
            let head = format!(
                "HTTP/1.1 {status} So\r\nContent-Type: application/json\r\nContent-Length: {}\r\n",
                body.len()
            );
            let location = if status / 100 == 3 { format!("Location: {body}\r\n") } else { String::new() };
            // One write, because a client may close the connection as soon as it has the head.
            let response = format!("{head}{location}Connection: close\r\n\r\n{body}");
            let _ = stream.write_all(response.as_bytes());
            if sender.send(request).is_err() {
                return;
            }
        }
    });
    (at, received)
}
