//! RTP endpoints for tests. Both ends of a call send a packet every 20 ms, and measure packet loss and the longest gap.

use std::net::{SocketAddrV4, UdpSocket};
use std::time::{Duration, Instant};

/// The packet interval.
const PTIME: Duration = Duration::from_millis(20);
/// How long to wait for packets in flight after the last one is sent.
const GRACE: Duration = Duration::from_secs(1);

/// One end of a call: its socket, and the node's RTP address that it sends to.
pub struct RtpEndpoint {
    socket: UdpSocket,
    remote: SocketAddrV4,
}

/// Receive statistics of one endpoint for one run.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub struct ReceiveStats {
    /// Packets that never arrived.
    pub lost: usize,
    /// The longest gap between two packets, minus the sender's own delay.
    pub longest_gap: Duration,
}

impl RtpEndpoint {
    pub fn new(local: SocketAddrV4, remote: SocketAddrV4) -> RtpEndpoint {
        let socket = UdpSocket::bind(local).expect("the phone's media address");
        socket.set_read_timeout(Some(Duration::from_millis(50))).expect("a timeout");
        RtpEndpoint { socket, remote }
    }

    /// Sends RTP for this long.
    pub fn send_for(&self, time: Duration) {
        let count = time.as_millis() / PTIME.as_millis();
        self.send(Instant::now(), 0, u32::try_from(count).expect("a short test"));
    }

    /// The longest gap between two packets that arrive within this time.
    pub fn longest_gap(&self, within: Duration) -> Duration {
        let (until, mut last, mut longest) = (Instant::now() + within, None, Duration::ZERO);
        let mut buffer = [0; 2048];
        while Instant::now() < until {
            if self.socket.recv(&mut buffer).is_ok() {
                let now = Instant::now();
                longest = last.replace(now).map_or(longest, |previous| longest.max(now - previous));
            }
        }
        longest
    }

    /// The SSRC and sequence number of each packet that is already queued or arrives within this time.
    pub fn received_packets(&self, within: Duration) -> Vec<(u32, u16)> {
        let (until, mut packets, mut header) = (Instant::now() + within, Vec::new(), [0; 12]);
        while Instant::now() < until {
            if self.socket.recv(&mut header).is_ok() {
                let [_, _, high, low, _, _, _, _, ssrc @ ..] = header;
                packets.push((u32::from_be_bytes(ssrc), u16::from_be_bytes([high, low])));
            }
        }
        packets
    }

    fn send(&self, began: Instant, run: u32, count: u32) {
        for index in 0..count {
            std::thread::sleep((began + PTIME * index).saturating_duration_since(Instant::now()));
            let sent = u64::try_from(began.elapsed().as_micros()).expect("a short test");
            self.socket
                .send_to(&packet(run, run * count + index, index, sent), self.remote)
                .expect("RTP is sent");
        }
    }

    fn listen(&self, began: Instant, run: u32, count: u32) -> ReceiveStats {
        let until = began + PTIME * count + GRACE;
        let (mut seen, mut last, mut longest_gap) = (vec![false; count as usize], None, Duration::ZERO);
        let mut buffer = [0; 2048];
        while Instant::now() < until && seen.contains(&false) {
            let Ok(length) = self.socket.recv(&mut buffer) else { continue };
            let Some((index, sent)) = marker(&buffer[..length], run) else { continue };
            let arrival = began.elapsed();
            if let Some((last_arrival, last_sent, previous)) = last.replace((arrival, sent, index)) {
                let due = PTIME * index.saturating_sub(previous);
                let late = sent.saturating_sub(last_sent).saturating_sub(due);
                longest_gap = longest_gap.max((arrival - last_arrival).saturating_sub(late));
            }
            seen[index as usize] = true;
        }
        ReceiveStats { lost: seen.iter().filter(|seen| !**seen).count(), longest_gap }
    }
}

/// Sends RTP from both ends of each call for `time`, and returns each call's worse statistics. Number the runs
/// consecutively, so that RTP sequence numbers continue.
pub fn exchange_rtp(calls: &[[RtpEndpoint; 2]], run: u32, time: Duration) -> Vec<ReceiveStats> {
    let began = Instant::now() + PTIME;
    let count = u32::try_from(time.as_millis() / PTIME.as_millis()).expect("a short test");
    std::thread::scope(|scope| {
        let mut listeners = Vec::new();
        for ends in calls {
            listeners.push(ends.each_ref().map(|end| {
                scope.spawn(move || end.send(began, run, count));
                scope.spawn(move || end.listen(began, run, count))
            }));
        }
        listeners
            .into_iter()
            .map(|both| worse(both.map(|listener| listener.join().expect("a listener"))))
            .collect()
    })
}

fn worse([a, b]: [ReceiveStats; 2]) -> ReceiveStats {
    ReceiveStats { lost: a.lost.max(b.lost), longest_gap: a.longest_gap.max(b.longest_gap) }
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

fn marker(packet: &[u8], run: u32) -> Option<(u32, Duration)> {
    let marker = packet.get(12..28)?;
    let (packet_run, rest) = marker.split_first_chunk()?;
    let (index, sent) = rest.split_first_chunk()?;
    let sent = u64::from_be_bytes(sent.try_into().ok()?);
    (u32::from_be_bytes(*packet_run) == run)
        .then_some((u32::from_be_bytes(*index), Duration::from_micros(sent)))
}
