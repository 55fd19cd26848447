//! The devices' RTP, with the codecs and keys of their SDP.

use std::collections::{BTreeMap, VecDeque};
use std::net::{SocketAddr, UdpSocket};

use tandem_chaos::calls::devices::{Digits, Dtmf, EVENTS, LineStream, Media, Stream};
use tandem_chaos::calls::scenario::Party;
use tandem_chaos::calls::system::Observation;
use tandem_media::codec::{Coding, Endpoint};
use tandem_media::g711::Law;
use tandem_media::packet::{self, HEADER_LEN, Header};
use tandem_media::processor::FRAME;
use tandem_media::srtp::{Keys, MasterKey, Srtp, Suite};

use super::tones;

/// A key is down for this many frames, and then up for nearly as many.
const KEY_FRAMES: u8 = 5;
/// A carrier that forwards a call keeps this many samples.
const RELAYED_MAX: usize = 10 * FRAME;

/// The content of 20 ms.
enum Frame {
    Audio(Vec<i16>),
    /// The `nth` packet of an event (RFC 4733).
    Event {
        number: u8,
        key: char,
        nth: u8,
    },
}

/// The RTP socket of one line.
struct Port {
    socket: UdpSocket,
    codecs: BTreeMap<String, Endpoint>,
    srtp: Option<Srtp>,
    sequence: u16,
    /// These frames are sent in place of the voice.
    dtmf: VecDeque<Frame>,
    received: Vec<i16>,
}

#[derive(Default)]
pub(super) struct Rtp {
    ports: BTreeMap<SocketAddr, Port>,
    /// The clock, in frames.
    pub(super) frames: u32,
    /// The tones of the probe in progress.
    pub(super) tones: BTreeMap<Party, u16>,
}

pub(super) fn bind(address: SocketAddr) -> UdpSocket {
    let socket = UdpSocket::bind(address).unwrap_or_else(|error| panic!("{address}: {error}"));
    socket.set_nonblocking(true).expect("a socket");
    socket
}

fn coding_of(codec: &str) -> Coding {
    match codec {
        "pcma/8000" => Coding::G711(Law::A),
        "pcmu/8000" => Coding::G711(Law::Mu),
        "g722/8000" => Coding::G722,
        "opus/48000/2" => Coding::Opus,
        _ => panic!("no device has {codec}"),
    }
}

fn keys_of(stream: &Stream) -> Option<Keys> {
    let key_of = |media: &Media| {
        let key = media.key()?;
        Some(MasterKey(std::array::from_fn(|at| key.get(at).copied().unwrap_or_default())))
    };
    let (ours, theirs) = (key_of(&stream.local)?, key_of(&stream.remote)?);
    Some(Keys { ours, theirs, suite: Suite::AesCm80, their_mki_len: 0 })
}

impl Port {
    fn new(address: SocketAddr) -> Port {
        let (codecs, dtmf, received) = Default::default();
        Port { socket: bind(address), codecs, srtp: None, sequence: 1_000, dtmf, received }
    }

    fn codec(&mut self, codec: &str) -> &mut Endpoint {
        self.codecs.entry(codec.to_owned()).or_insert_with(|| Endpoint::new(coding_of(codec)))
    }

    fn follow_keys(&mut self, stream: &Stream) {
        let kept = self.srtp.take();
        self.srtp = keys_of(stream)
            .map(|keys| kept.filter(|srtp| srtp.has_keys(keys)).unwrap_or_else(|| Srtp::new(keys)));
    }

    /// Without a stream that receives, the packets are discarded.
    fn receive(&mut self, stream: Option<&Stream>) {
        let mut buffer = [0; 1_500];
        while let Ok(length) = self.socket.recv(&mut buffer) {
            let stream = stream.filter(|stream| stream.receives());
            let samples = stream.and_then(|stream| self.decode(stream, &mut buffer[..length]));
            self.received.extend(samples.unwrap_or_default());
        }
    }

    fn decode(&mut self, stream: &Stream, datagram: &mut [u8]) -> Option<Vec<i16>> {
        let length = match &mut self.srtp {
            Some(srtp) => srtp.unprotect(datagram)?,
            None => datagram.len(),
        };
        let payload_type = packet::read(&datagram[..length])?.payload_type;
        let mut formats = stream.local.formats.iter();
        let (_, codec) = formats.find(|(number, codec)| *number == payload_type && codec != EVENTS)?;
        Some(self.codec(codec).decode(packet::payload(&datagram[..length])).to_vec())
    }

    fn send(&mut self, stream: &Stream, clock: u32, frame: Frame) {
        let Some((audio, codec)) = stream.sent_format() else { return };
        let (payload_type, marker, began, payload) = match frame {
            Frame::Audio(samples) => (audio, false, clock, self.codec(codec).encode(&samples)),
            Frame::Event { number, key, nth } => (number, nth == 0, clock - u32::from(nth), event(key, nth)),
        };
        self.sequence = self.sequence.wrapping_add(1);
        let timestamp = began * if coding_of(codec) == Coding::Opus { 960 } else { 160 };
        let ssrc = stream.local.address.port().into();
        let mut datagram = [vec![0x80; HEADER_LEN], payload].concat();
        packet::write(
            Header { marker, payload_type, sequence: self.sequence, timestamp, ssrc },
            &mut datagram,
        );
        if let Some(srtp) = &mut self.srtp {
            let mut protected = [0; 1_500];
            let length = srtp.protect(&datagram, &mut protected).expect("a valid packet");
            datagram = protected[..length].to_vec();
        }
        assert!(stream.remote.address.ip().is_loopback(), "the SDP names {}", stream.remote.address);
        self.socket.send_to(&datagram, stream.remote.address).expect("a packet is sent");
    }

    /// The next frame that a carrier sends on.
    fn take_relayed(&mut self) -> Vec<i16> {
        self.received.drain(..self.received.len().saturating_sub(RELAYED_MAX));
        self.received.drain(..self.received.len().min(FRAME)).collect()
    }
}

/// The payload of an event's `nth` packet.
fn event(key: char, nth: u8) -> Vec<u8> {
    let code = "0123456789*#".find(key).and_then(|code| u8::try_from(code).ok()).expect("a key");
    let [high, low] = (160 * u16::from(KEY_FRAMES.min(nth + 1))).to_be_bytes();
    vec![code, if nth + 1 < KEY_FRAMES { 10 } else { 0x80 | 10 }, high, low]
}

impl Rtp {
    fn port(&mut self, stream: &Stream) -> &mut Port {
        let address = stream.local.address;
        self.ports.entry(address).or_insert_with(|| Port::new(address))
    }

    /// Receives what has arrived, and sends 20 ms on each line.
    pub(super) fn tick(&mut self, lines: &[LineStream<'_>]) {
        self.frames += 1;
        lines.iter().for_each(|line| self.port(line.stream).follow_keys(line.stream));
        for (address, port) in &mut self.ports {
            let stream = lines.iter().map(|line| line.stream).find(|stream| stream.local.address == *address);
            port.receive(stream);
            if stream.is_none() {
                port.dtmf.clear();
            }
        }
        for line in lines {
            let audio = match line.relays_to {
                Some(partner) => partner.map(|partner| self.port(partner).take_relayed()).unwrap_or_default(),
                None => tones::frame(self.tones.get(&line.party).copied().unwrap_or(tones::HUM_HZ)),
            };
            let (clock, port) = (self.frames, self.port(line.stream));
            let frame = port.dtmf.pop_front().unwrap_or(Frame::Audio(audio));
            port.send(line.stream, clock, frame);
        }
    }

    pub(super) fn press(&mut self, Digits { stream, method, digits }: &Digits) {
        let events = stream.remote.number_of(EVENTS).filter(|_| *method == Dtmf::Events);
        let frame = |key: char, nth: u8| match events {
            // The last packet is sent three times (RFC 4733 section 2.5.1.4).
            Some(number) if nth < KEY_FRAMES + 2 => Frame::Event { number, key, nth },
            None if nth < KEY_FRAMES => Frame::Audio(tones::dtmf(key, nth.into())),
            _ => Frame::Audio(Vec::new()),
        };
        for key in digits.chars() {
            self.port(stream).dtmf.extend((0..2 * KEY_FRAMES - 1).map(|nth| frame(key, nth)));
        }
    }

    pub(super) fn is_sending_digits(&self) -> bool {
        self.ports.values().any(|port| !port.dtmf.is_empty())
    }

    pub(super) fn forget_audio(&mut self) {
        self.ports.values_mut().for_each(|port| port.received.clear());
    }

    /// Notes which of a probe's tones each user has received.
    pub(super) fn listen(
        &self,
        lines: &[LineStream<'_>],
        voices: &BTreeMap<Party, u16>,
        seen: &mut Observation,
    ) {
        for line in lines.iter().filter(|line| line.relays_to.is_none()) {
            let Some(Port { received, .. }) = self.ports.get(&line.stream.local.address) else { continue };
            let heard =
                voices.iter().filter(|(party, hertz)| **party != line.party && tones::has(**hertz, received));
            seen.hears.extend(heard.map(|(speaker, _)| (line.party, *speaker)));
            seen.hear_music.extend(tones::has(tones::MUSIC_HZ, received).then_some(line.party));
        }
    }
}
