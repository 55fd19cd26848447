//! A UDP socket that many phones share. It has client transactions with retransmission (RFC 3261 section 17.1), a cache
//! of responses for retransmitted requests, and a timer queue. It is single-threaded: `poll` returns the events.

use crate::arrival::{self, Arrival};
use crate::lag::Lag;
use crate::message::Message;
use crate::monitor::Monitor;
use rustix::event::{PollFd, PollFlags, Timespec};
use std::collections::{BTreeMap, HashMap};
use std::io;
use std::net::{SocketAddr, SocketAddrV4, UdpSocket};
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::{Duration, Instant};

const T1: Duration = Duration::from_millis(500);
const T2: Duration = Duration::from_secs(4);
/// How long a response stays cached (Timer J), and the default timeout of a client transaction (Timer B).
const TRANSACTION_TIMEOUT: Duration = Duration::from_secs(32);

/// An event that `poll` returns.
#[derive(Debug)]
pub enum Event<Due> {
    /// A response to one of this endpoint's requests. A final response ends the transaction.
    Response {
        /// The value that was passed to `send`.
        owner: usize,
        /// The response.
        message: Message,
        /// When the request was first sent.
        sent: Instant,
        /// When the kernel received the response.
        received: Instant,
    },
    /// No final response arrived in time.
    Timeout {
        /// The value that was passed to `send`.
        owner: usize,
        /// The request's method.
        method: String,
    },
    /// A request that is not a retransmission.
    Request {
        /// The request.
        message: Message,
        /// The source address.
        from: SocketAddrV4,
    },
    /// A timer that was set with `after` has fired.
    Due(Due),
}

enum Timer<Due> {
    Retransmit(String),
    Forget(String),
    Due(Due),
}

struct ClientTransaction {
    bytes: Vec<u8>,
    to: SocketAddrV4,
    owner: usize,
    method: String,
    interval: Duration,
    sent: Instant,
    deadline: Instant,
    provisional: bool,
}

/// The number of endpoints created in this process. It keeps their tags, branches and Call-IDs distinct.
static ENDPOINTS: AtomicU64 = AtomicU64::new(0);

/// The shared socket.
pub struct Endpoint<Due> {
    socket: UdpSocket,
    local: SocketAddrV4,
    clients: HashMap<String, ClientTransaction>,
    servers: HashMap<String, (Vec<u8>, SocketAddrV4)>,
    timers: BTreeMap<(Instant, u64), Timer<Due>>,
    serial: u64,
    transaction_timeout: Duration,
    lag: Lag,
    /// When the messages of the latest `poll` arrived. They count as handled when the next one begins.
    unhandled: Vec<Instant>,
    drops: u32,
    /// Records each received message.
    pub monitor: Option<Monitor>,
    /// The number of retransmissions.
    pub retransmissions: u64,
    /// Counts of events that a correct peer does not cause, by kind.
    pub anomalies: BTreeMap<String, u64>,
}

impl<Due> Endpoint<Due> {
    /// Binds `local`. Port 0 selects a free port.
    ///
    /// # Errors
    /// Fails if the address cannot be bound.
    pub fn bind(local: SocketAddrV4) -> io::Result<Self> {
        let socket = UdpSocket::bind(local)?;
        socket.set_nonblocking(true)?;
        arrival::enable(&socket)?;
        let _ = rustix::net::sockopt::set_socket_recv_buffer_size(&socket, 4 << 20);
        let SocketAddr::V4(local) = socket.local_addr()? else {
            return Err(io::ErrorKind::Unsupported.into());
        };
        Ok(Endpoint {
            socket,
            local,
            clients: HashMap::new(),
            servers: HashMap::new(),
            timers: BTreeMap::new(),
            serial: u64::from(std::process::id()) << 40 | ENDPOINTS.fetch_add(1, Ordering::Relaxed) << 24,
            transaction_timeout: TRANSACTION_TIMEOUT,
            lag: Lag::default(),
            unhandled: Vec::new(),
            drops: 0,
            monitor: None,
            retransmissions: 0,
            anomalies: BTreeMap::new(),
        })
    }

    /// The bound address.
    pub fn local(&self) -> SocketAddrV4 {
        self.local
    }

    #[cfg(test)]
    pub(crate) fn socket(&self) -> &UdpSocket {
        &self.socket
    }

    /// Sets how long a request waits for its final response.
    pub fn set_transaction_timeout(&mut self, transaction_timeout: Duration) {
        self.transaction_timeout = transaction_timeout;
    }

    /// Returns a unique string for a tag, a branch or a Call-ID.
    pub fn unique_id(&mut self) -> String {
        self.serial += 1;
        format!("{:x}", self.serial.wrapping_mul(0x9e37_79b9_7f4a_7c15))
    }

    /// The topmost Via of a new request, with its branch.
    pub fn via(&mut self) -> (String, String) {
        let branch = format!("z9hG4bK{}", self.unique_id());
        (format!("SIP/2.0/UDP {};branch={branch};rport", self.local), branch)
    }

    /// Counts an event that a correct peer does not cause.
    pub fn count_anomaly(&mut self, what: impl Into<String>) {
        *self.anomalies.entry(what.into()).or_default() += 1;
    }

    /// Adds a Via and sends the request in a new client transaction. Returns the request as sent.
    pub fn send(&mut self, mut request: Message, to: SocketAddrV4, owner: usize) -> Message {
        let (via, branch) = self.via();
        request.headers.insert(0, ("Via".into(), via));
        let now = Instant::now();
        let client = ClientTransaction {
            bytes: request.to_bytes(),
            to,
            owner,
            method: request.method().unwrap_or_default().to_owned(),
            interval: T1,
            sent: now,
            deadline: now + self.transaction_timeout,
            provisional: false,
        };
        self.send_raw(&client.bytes, to);
        self.schedule(now + T1, Timer::Retransmit(branch.clone()));
        self.clients.insert(branch, client);
        request
    }

    /// Sends bytes outside any transaction, such as the ACK of a 2xx.
    pub fn send_raw(&mut self, bytes: &[u8], to: SocketAddrV4) {
        if let Err(error) = self.socket.send_to(bytes, to) {
            self.count_anomaly(format!("send: {:?}", error.kind()));
        }
    }

    /// Sends a response, and caches it for retransmissions of the request.
    pub fn respond(&mut self, request: &Message, response: &Message, to: SocketAddrV4) {
        let bytes = response.to_bytes();
        self.send_raw(&bytes, to);
        let Some(key) = server_key(request) else { return };
        if self.servers.insert(key.clone(), (bytes, to)).is_none() {
            self.schedule(Instant::now() + TRANSACTION_TIMEOUT, Timer::Forget(key));
        }
    }

    /// Sets a timer.
    pub fn after(&mut self, delay: Duration, due: Due) {
        self.schedule(Instant::now() + delay, Timer::Due(due));
    }

    fn schedule(&mut self, at: Instant, timer: Timer<Due>) {
        self.serial += 1;
        self.timers.insert((at, self.serial), timer);
    }

    /// Whether any request is still waiting for its final response.
    pub fn is_busy(&self) -> bool {
        !self.clients.is_empty()
    }

    /// The endpoint's own lag since the last call of this method.
    pub fn take_lag(&mut self) -> Lag {
        self.note_handled();
        std::mem::take(&mut self.lag)
    }

    fn note_handled(&mut self) {
        let now = Instant::now();
        self.unhandled.drain(..).for_each(|at| self.lag.receive.add_duration(now - at));
    }

    /// Waits for datagrams and timers, at most until `until`, and returns the events.
    pub fn poll(&mut self, until: Instant) -> Vec<Event<Due>> {
        self.note_handled();
        let next = self.timers.keys().next().map_or(until, |(at, _)| until.min(*at));
        let wait = next.saturating_duration_since(Instant::now());
        if let Ok(timeout) = Timespec::try_from(wait) {
            let mut fds = [PollFd::new(&self.socket, PollFlags::IN)];
            let _ = rustix::event::poll(&mut fds, Some(&timeout));
        }
        let mut events = Vec::new();
        let mut buffer = [0_u8; 65_536];
        for _ in 0..256 {
            match arrival::receive(&self.socket, &mut buffer) {
                Ok(arrival @ Arrival { length, from: Some(from), at, .. }) => {
                    self.lag.drops += arrival.new_drops(&mut self.drops);
                    self.unhandled.push(at);
                    let message = buffer.get(..length).and_then(Message::parse);
                    match message {
                        Some(message) => {
                            self.report_to_monitor(&message, from);
                            self.on_message(message, from, at, &mut events);
                        }
                        None if length < 5 => {}
                        None => self.count_anomaly("not SIP"),
                    }
                }
                Err(error) if error.kind() == io::ErrorKind::WouldBlock => break,
                _ => {}
            }
        }
        self.expire(&mut events);
        events
    }

    fn report_to_monitor(&self, message: &Message, from: SocketAddrV4) {
        if let Some(monitor) = &self.monitor {
            monitor.record_message(message, from);
        }
    }

    fn on_message(
        &mut self,
        message: Message,
        from: SocketAddrV4,
        received: Instant,
        events: &mut Vec<Event<Due>>,
    ) {
        let Some(status) = message.status() else {
            let known = server_key(&message).and_then(|key| self.servers.get(&key).cloned());
            match known {
                Some((bytes, to)) if message.method() != Some("ACK") => self.send_raw(&bytes, to),
                _ => events.push(Event::Request { message, from }),
            }
            return;
        };
        let Some(branch) = message.branch().map(str::to_owned) else {
            return self.count_anomaly("response without branch");
        };
        let Some(client) = self.clients.get_mut(&branch) else {
            // The peer retransmits the 2xx to an INVITE until it gets the ACK, so the ACK must be sent again.
            if message.cseq().is_some_and(|(_, method)| method == "INVITE") && status >= 200 {
                events.push(Event::Response { owner: usize::MAX, message, sent: received, received });
            }
            return;
        };
        if status < 200 {
            client.provisional = true;
        }
        events.push(Event::Response { owner: client.owner, message, sent: client.sent, received });
        if status >= 200 {
            self.clients.remove(&branch);
        }
    }

    fn expire(&mut self, events: &mut Vec<Event<Due>>) {
        let now = Instant::now();
        while let Some(&(at, _)) = self.timers.keys().next().filter(|(at, _)| *at <= now) {
            self.lag.send.add_duration(now - at);
            match self.timers.pop_first() {
                Some((_, Timer::Due(due))) => events.push(Event::Due(due)),
                Some((_, Timer::Forget(key))) => {
                    self.servers.remove(&key);
                }
                Some((_, Timer::Retransmit(branch))) => self.retransmit(branch, now, events),
                None => break,
            }
        }
    }

    fn retransmit(&mut self, branch: String, now: Instant, events: &mut Vec<Event<Due>>) {
        let Some(client) = self.clients.get_mut(&branch) else { return };
        if now >= client.deadline {
            events.push(Event::Timeout { owner: client.owner, method: client.method.clone() });
            self.clients.remove(&branch);
            return;
        }
        let invite = client.method == "INVITE";
        client.interval = if invite { client.interval * 2 } else { (client.interval * 2).min(T2) };
        let next_at = now + client.interval;
        if !(invite && client.provisional) {
            let (bytes, to) = (client.bytes.clone(), client.to);
            self.retransmissions += 1;
            self.send_raw(&bytes, to);
        }
        self.schedule(next_at, Timer::Retransmit(branch));
    }
}

fn server_key(request: &Message) -> Option<String> {
    Some(format!("{} {}", request.branch()?, request.method()?))
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::arrival::testing::{ANY_PORT, await_readable, overflow, stamped_socket};

    #[test]
    fn the_receive_lag_lasts_from_the_arrival_until_the_message_was_handled() {
        let (server, mut endpoint) = (stamped_socket(), Endpoint::<()>::bind(ANY_PORT).unwrap());
        server.send_to(&Message::request("OPTIONS", "sip:phone").to_bytes(), endpoint.local()).unwrap();
        let readable_at = await_readable(endpoint.socket());
        assert_eq!(endpoint.poll(readable_at).len(), 1);
        let waited_ms = readable_at.elapsed().as_secs_f64() * 1_000.0;
        let lag = endpoint.take_lag();
        assert!(lag.receive.count() == 1 && lag.receive.max_ms() >= waited_ms, "{lag:?}");
    }

    #[test]
    fn an_overdue_timer_is_a_late_send() {
        let mut endpoint = Endpoint::bind(ANY_PORT).unwrap();
        endpoint.schedule(Instant::now() - Duration::from_millis(300), Timer::Due(()));
        endpoint.poll(Instant::now());
        assert!(endpoint.take_lag().send.max_ms() >= 300.0);
    }

    #[test]
    fn a_full_socket_buffer_is_counted_as_drops() {
        let mut endpoint = Endpoint::<()>::bind(ANY_PORT).unwrap();
        overflow(endpoint.socket().try_clone().unwrap(), || {
            endpoint.poll(Instant::now());
            endpoint.take_lag().drops
        });
    }
}
