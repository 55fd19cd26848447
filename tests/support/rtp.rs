//! RTP endpoints for tests. Both ends of a call send a packet every 20 ms, and measure packet loss and the longest gap.

use std::net::{SocketAddrV4, UdpSocket};
use std::time::{Duration, Instant};

/// The packet interval.
const PACE: Duration = Duration::from_millis(20);
/// How long to wait for packets in flight after the last one is sent.
const GRACE: Duration = Duration::from_millis(300);

/// One end of a call: its socket, and the node's RTP address that it sends to.
pub struct End {
    socket: UdpSocket,
    node: SocketAddrV4,
}

/// Receive statistics of one endpoint for one run.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub struct Heard {
    /// Packets that never arrived.
    pub lost: usize,
    /// The longest gap between two packets, minus the sender's own delay.
    pub longest: Duration,
}

impl End {
    pub fn new(local: SocketAddrV4, node: SocketAddrV4) -> End {
        let socket = UdpSocket::bind(local).expect("the phone's media address");
        socket.set_read_timeout(Some(Duration::from_millis(50))).expect("a timeout");
        End { socket, node }
    }

    /// Sends RTP for this long.
    pub fn speak(&self, time: Duration) {
        let count = time.as_millis() / PACE.as_millis();
        self.send(Instant::now(), 0, u32::try_from(count).expect("a short test"));
    }

    /// The longest gap between two packets that arrive within this time.
    pub fn longest_silence(&self, within: Duration) -> Duration {
        let (until, mut last, mut longest) = (Instant::now() + within, None, Duration::ZERO);
        let mut buffer = [0; 2048];
        while Instant::now() < until {
            if self.socket.recv(&mut buffer).is_ok() {
                let now = Instant::now();
                longest = last.replace(now).map_or(longest, |before| longest.max(now - before));
            }
        }
        longest
    }

    /// The SSRC and sequence number of each packet that is already queued or arrives within this time.
    pub fn streams(&self, within: Duration) -> Vec<(u32, u16)> {
        let (until, mut heard, mut header) = (Instant::now() + within, Vec::new(), [0; 12]);
        while Instant::now() < until {
            if self.socket.recv(&mut header).is_ok() {
                let [_, _, high, low, _, _, _, _, ssrc @ ..] = header;
                heard.push((u32::from_be_bytes(ssrc), u16::from_be_bytes([high, low])));
            }
        }
        heard
    }

    fn send(&self, began: Instant, run: u32, count: u32) {
        for index in 0..count {
            std::thread::sleep((began + PACE * index).saturating_duration_since(Instant::now()));
            let sent = u64::try_from(began.elapsed().as_micros()).expect("a short test");
            self.socket
                .send_to(&packet(run, run * count + index, index, sent), self.node)
                .expect("RTP is sent");
        }
    }

    fn listen(&self, began: Instant, run: u32, count: u32) -> Heard {
        let until = began + PACE * count + GRACE;
        let (mut seen, mut last, mut longest) = (vec![false; count as usize], None, Duration::ZERO);
        let mut buffer = [0; 2048];
        while Instant::now() < until && seen.contains(&false) {
            let Ok(length) = self.socket.recv(&mut buffer) else { continue };
            let Some((index, sent)) = mark(&buffer[..length], run) else { continue };
            let came = began.elapsed();
            if let Some((came_before, sent_before, before)) = last.replace((came, sent, index)) {
                let due = PACE * index.saturating_sub(before);
                let late = sent.saturating_sub(sent_before).saturating_sub(due);
                longest = longest.max((came - came_before).saturating_sub(late));
            }
            seen[index as usize] = true;
        }
        Heard { lost: seen.iter().filter(|seen| !**seen).count(), longest }
    }
}

/// Sends RTP from both ends of each call for `time`, and returns each call's worse statistics. Number the runs
/// consecutively, so that RTP sequence numbers continue.
pub fn talk(calls: &[[End; 2]], run: u32, time: Duration) -> Vec<Heard> {
    let began = Instant::now() + PACE;
    let count = u32::try_from(time.as_millis() / PACE.as_millis()).expect("a short test");
    std::thread::scope(|scope| {
        let mut listeners = Vec::new();
        for ends in calls {
            listeners.push(ends.each_ref().map(|end| {
                scope.spawn(move || end.send(began, run, count));
                scope.spawn(move || end.listen(began, run, count))
            }));
        }
        listeners.into_iter().map(|both| worse(both.map(|one| one.join().expect("a listener")))).collect()
    })
}

fn worse([a, b]: [Heard; 2]) -> Heard {
    Heard { lost: a.lost.max(b.lost), longest: a.longest.max(b.longest) }
}

/// Builds a G.711 packet. SSRC, sequence numbers and timestamps continue across runs, or Tandem would see a new source.
/// The first 16 payload bytes hold the run, the packet's index, and its send time in microseconds since the run began.
fn packet(run: u32, number: u32, index: u32, sent: u64) -> Vec<u8> {
    let sequence = u16::try_from(number).expect("a short test").to_be_bytes();
    let mut packet =
        [&[0x80, 0][..], &sequence, &(number * 160).to_be_bytes(), &[0xca, 0xfe, 0xba, 0xbe]].concat();
    packet.extend(run.to_be_bytes());
    packet.extend(index.to_be_bytes());
    packet.extend(sent.to_be_bytes());
    packet.resize(12 + 160, 0x55);
    packet
}

fn mark(packet: &[u8], run: u32) -> Option<(u32, Duration)> {
    let mark = packet.get(12..28)?;
    let (of_run, rest) = mark.split_first_chunk()?;
    let (index, sent) = rest.split_first_chunk()?;
    let sent = u64::from_be_bytes(sent.try_into().ok()?);
    (u32::from_be_bytes(*of_run) == run).then_some((u32::from_be_bytes(*index), Duration::from_micros(sent)))
}
