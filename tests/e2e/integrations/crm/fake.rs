//! A stand-in for a CRM's HTTP API. Each request has its own thread, so that a handler can keep one waiting.

use std::io::{BufRead as _, BufReader, Read as _, Write as _};
use std::net::{Ipv4Addr, TcpListener, TcpStream};
use std::sync::{Arc, Condvar, Mutex};

use serde_json::Value;

#[derive(Debug, Clone)]
pub(crate) struct Request {
    /// The method and the decoded target, such as `GET /a?b=c d`.
    pub(crate) line: String,
    /// The header lines, with their names in lower case.
    pub(crate) headers: Vec<String>,
    pub(crate) body: String,
}

impl Request {
    fn read(stream: &TcpStream) -> Option<Request> {
        let mut reader = BufReader::new(stream);
        let mut head: Vec<String> =
            reader.by_ref().lines().map_while(Result::ok).take_while(|line| !line.is_empty()).collect();
        let headers = head.split_off(head.len().min(1));
        let length = headers.iter().find_map(|line| line.strip_prefix("content-length: ")?.parse().ok());
        let mut body = String::new();
        reader.take(length.unwrap_or(0)).read_to_string(&mut body).ok()?;
        let mut pieces = head.first()?.trim_end_matches(" HTTP/1.1").split('%');
        let start = pieces.next()?.to_owned();
        let byte = |piece: &str| char::from(u8::from_str_radix(&piece[..2], 16).expect("an escape"));
        let line = pieces.fold(start, |line, piece| format!("{line}{}{}", byte(piece), &piece[2..]));
        Some(Request { line, headers, body })
    }

    pub(crate) fn json(&self) -> Value {
        serde_json::from_str(&self.body).unwrap_or_default()
    }
}

pub(crate) struct FakeCrm {
    pub(crate) url: String,
    received: Arc<Mutex<Vec<Request>>>,
}

impl FakeCrm {
    /// `respond` gets the request, and all that came before it.
    pub(crate) fn start(
        host: Ipv4Addr,
        respond: impl Fn(&Request, &[Request]) -> (u16, Value) + Send + Sync + 'static,
    ) -> FakeCrm {
        let listener = TcpListener::bind((host, 0)).expect("a port");
        let url = format!("http://{}", listener.local_addr().expect("an address"));
        let (received, respond) = (Arc::new(Mutex::new(Vec::new())), Arc::new(respond));
        let log = Arc::clone(&received);
        std::thread::spawn(move || {
            for mut stream in listener.incoming().map_while(Result::ok) {
                let (log, respond) = (Arc::clone(&log), Arc::clone(&respond));
                std::thread::spawn(move || {
                    let Some(request) = Request::read(&stream) else { return };
                    let before = {
                        let mut log = log.lock().expect("the log");
                        log.push(request.clone());
                        log[..log.len() - 1].to_vec()
                    };
                    let (status, body) = respond(&request, &before);
                    let body = body.to_string();
                    let head = format!(
                        "HTTP/1.1 {status} So\r\ncontent-length: {}\r\nconnection: close",
                        body.len()
                    );
                    // The node may be dead by now.
                    let _ = stream.write_all(format!("{head}\r\n\r\n{body}").as_bytes());
                });
            }
        });
        FakeCrm { url, received }
    }

    /// The requests whose line starts like this.
    pub(crate) fn requests(&self, start: &str) -> Vec<Request> {
        self.received
            .lock()
            .expect("the log")
            .iter()
            .filter(|one| one.line.starts_with(start))
            .cloned()
            .collect()
    }
}

/// Keeps handlers waiting until the test opens it.
#[derive(Clone, Default)]
pub(crate) struct Gate(Arc<(Mutex<bool>, Condvar)>);

impl Gate {
    pub(crate) fn wait(&self) {
        drop(self.0.1.wait_while(self.0.0.lock().expect("the gate"), |is_open| !*is_open));
    }

    pub(crate) fn open(&self) {
        *self.0.0.lock().expect("the gate") = true;
        self.0.1.notify_all();
    }
}
