//! Runs handshakes over a link that harms one datagram.

use std::collections::VecDeque;

use super::*;

#[derive(Debug, Clone, Copy, PartialEq)]
enum Harm {
    Lost,
    Doubled,
    /// A copy arrives when the server has its keys, and the server's next datagram is lost.
    DoubledLate,
}

type NewClient = fn(Arc<Config>, DtlsCertificate, Instant) -> Dtls;

struct Link {
    server: DtlsServer,
    client: Dtls,
    now: Instant,
    /// The datagrams on their way, each with whether it goes to the server.
    queue: VecDeque<(bool, Vec<u8>)>,
    harm: (Harm, usize),
    sent: usize,
    late: Option<(bool, Vec<u8>)>,
    has_client_keys: bool,
    server_keys: usize,
}

impl Link {
    fn new(new_client: NewClient, harm: (Harm, usize)) -> Link {
        let (server, now) =
            (DtlsServer::new(Identity::derive_both(&[1; 32]).unwrap()).unwrap(), Instant::now());
        let mut client = new_client(Arc::clone(&server.config), server.certificates[1].clone(), now);
        client.set_active(true);
        let (queue, sent, late, has_client_keys, server_keys) = Default::default();
        Link { server, client, now, queue, harm, sent, late, has_client_keys, server_keys }
    }

    fn send(&mut self, datagram: (bool, Vec<u8>)) {
        let harm = (self.harm.1 == self.sent).then_some(self.harm.0);
        self.sent += 1;
        match harm {
            Some(Harm::Lost) => return,
            Some(Harm::Doubled) => self.queue.push_back(datagram.clone()),
            Some(Harm::DoubledLate) => self.late = Some(datagram.clone()),
            None => {}
        }
        self.queue.push_back(datagram);
    }

    fn collect(&mut self) {
        let mut out = [0; FLIGHT_MAX];
        loop {
            match self.client.poll_output(&mut out) {
                Output::Packet(packet) => self.send((true, packet.to_vec())),
                Output::KeyingMaterial(..) => self.has_client_keys = true,
                Output::Timeout(_) => break,
                _ => {}
            }
        }
        let actions = std::mem::take(&mut self.server.actions);
        self.server_keys += actions.iter().filter(|action| matches!(action, Action::Report(_))).count();
        match self.late.take_if(|_| self.server_keys > 0) {
            Some(copy) => self.queue.push_back(copy),
            None => actions.into_iter().for_each(|action| {
                if let Action::Send { packet, .. } = action {
                    self.send((false, packet));
                }
            }),
        }
    }

    /// Whether both sides get their keys, the server once, while it keeps the handshake.
    fn completes(&mut self) -> bool {
        let (until, from) = (self.now + LIFETIME, SocketAddr::from(([192, 0, 2, 1], 4_000)));
        while self.now < until && !(self.has_client_keys && self.server_keys > 0 && self.queue.is_empty()) {
            match self.queue.pop_front() {
                Some((true, datagram)) => {
                    let (session, end) = (SessionId(1), EndId(0));
                    let received =
                        DtlsDatagram { session, end, from, datagram, uses_second_certificate: false };
                    self.server.on_datagram(self.now, received);
                }
                // A browser ignores a datagram that it cannot use.
                Some((false, datagram)) => drop(self.client.handle_packet(&datagram)),
                None => {
                    self.now += Duration::from_millis(100);
                    self.server.on_timeout(self.now);
                    let _ = self.client.handle_timeout(self.now);
                }
            }
            self.collect();
        }
        self.has_client_keys && self.server_keys == 1
    }
}

#[test]
fn a_handshake_completes_whichever_datagram_is_lost_or_doubled() {
    let clients: [(&str, NewClient); 3] =
        [("1.2", Dtls::new_12), ("1.3", Dtls::new_13), ("both", Dtls::new_auto)];
    let mut failed = Vec::new();
    for (version, client) in clients {
        let mut whole = Link::new(client, (Harm::Lost, usize::MAX));
        assert!(whole.completes() && whole.sent >= 4, "{version}: {} datagrams", whole.sent);
        for harm in [Harm::Lost, Harm::Doubled, Harm::DoubledLate] {
            let stalled = (0..whole.sent).filter(|nth| !Link::new(client, (harm, *nth)).completes());
            failed.extend(stalled.map(|nth| (version, harm, nth)));
        }
    }
    assert_eq!(failed, []);
}

#[test]
fn a_browser_can_start_another_handshake() {
    let mut first = Link::new(Dtls::new_auto, (Harm::Lost, usize::MAX));
    assert!(first.completes());
    let mut second = Link { server: first.server, ..Link::new(Dtls::new_auto, (Harm::Lost, usize::MAX)) };
    assert!(second.completes());
}
