//! The phones, PBXs and carriers of a scenario, as one sans-I/O machine. Its owner carries their SIP datagrams, and
//! makes or traces the RTP that their [streams](Devices::streams) describe.

mod account;
mod codes;
mod device;
mod habits;
mod label;
mod line;
mod sdp;
mod wire;

use std::collections::BTreeMap;
use std::net::{Ipv4Addr, Ipv6Addr, SocketAddr};

pub use device::Dtmf;
pub use sdp::{EVENTS, Media, Stream};
pub use wire::Datagram;

use self::device::Device;
use self::line::Intent;
use self::wire::Content;
use super::scenario::*;
use super::system::LineState::{self, Calling, Connected, Holding, Ringing};
use super::system::Observation;

/// The SIP addresses of the nodes, and the /24 in which the devices have the hosts from 100 upwards.
#[derive(Debug, Clone)]
pub struct Network {
    pub nodes: Vec<SocketAddr>,
    pub subnet: [u8; 3],
    /// It has IPv6, TCP and TLS too. Otherwise the phones that want those use IPv4 and UDP.
    pub has_variants: bool,
}

/// The IPv6 address of the host that has this IPv4 one.
pub fn ipv6_of(address: SocketAddr) -> SocketAddr {
    let SocketAddr::V4(own) = address else { return address };
    (Ipv6Addr::from_bits(0x2001_0db8 << 96 | u128::from(own.ip().to_bits())), own.port()).into()
}

impl Network {
    fn host(&self, last: u16) -> SocketAddr {
        let [a, b, c] = self.subnet;
        (Ipv4Addr::new(a, b, c, u8::try_from(last).unwrap_or(u8::MAX)), 5060).into()
    }

    /// A carrier's proxy and its second host.
    pub fn carrier(&self, carrier: u16) -> [SocketAddr; 2] {
        [0, 1].map(|nth| self.host(200 + 10 * carrier + nth))
    }

    pub fn address_of(&self, party: Party) -> SocketAddr {
        let of_phone = |number: Number| 100 + 20 * tenant_of(number) + number % 100;
        match party {
            Party::Phone(number) => self.host(of_phone(number)),
            Party::SecondPhone(number) => self.host(of_phone(number) + 10),
            Party::Pstn(_) | Party::Mobile(_) | Party::Psap => {
                self.host(200 + 10 * party.carrier().unwrap_or_default())
            }
        }
    }
}

/// The media of a connected line.
#[derive(Debug, Clone)]
pub struct LineStream<'a> {
    pub party: Party,
    pub stream: &'a Stream,
    /// For a call that a carrier forwards: the stream on which it sends on what it receives. No user talks on such a
    /// line.
    pub relays_to: Option<Option<&'a Stream>>,
}

/// A dialog that has not ended.
#[derive(Debug, Clone, Copy)]
pub struct SeenDialog<'a> {
    pub call_id: &'a str,
    pub remote_tag: Option<&'a str>,
    pub state: LineState,
    /// It is answered, and the answer is acknowledged.
    pub is_confirmed: bool,
    /// Where the device sends its RTP.
    pub media: Option<SocketAddr>,
}

/// DTMF that a device sends in its RTP.
#[derive(Debug, Clone)]
pub struct Digits {
    pub stream: Stream,
    pub method: Dtmf,
    pub digits: String,
}

#[derive(Debug)]
pub struct Devices {
    devices: BTreeMap<Party, Device>,
    digits: Vec<Digits>,
}

/// The user part of the first URI in a text.
fn user_of(text: &str) -> Option<String> {
    Some(text.split_once("sip:")?.1.split_once('@')?.0.replace("%2B", "+").replace("%2A", "*"))
}

impl Devices {
    pub fn new(setup: &Setup, network: &Network) -> Devices {
        Devices::of(Party::all(), setup, network)
    }

    pub fn of(parties: impl IntoIterator<Item = Party>, setup: &Setup, network: &Network) -> Devices {
        let present = parties.into_iter().zip(0..).filter(|(party, _)| !setup.is_offline(*party));
        let devices = present.map(|(party, nth)| (party, Device::new(party, nth, setup, network)));
        Devices { devices: devices.collect(), digits: Vec::new() }
    }

    pub fn is_registered(&self) -> bool {
        self.devices.values().all(|device| !device.must_register())
    }

    /// Registers the phones that are not registered, and wait for no response.
    pub fn register(&mut self, now_ms: u64) {
        for device in
            self.devices.values_mut().filter(|device| device.must_register() && !device.wire.is_waiting())
        {
            device.wire.now_ms = now_ms;
            device.register();
        }
    }

    /// Each supervisor's phone watches the other extensions and the parking slot. It must be registered.
    pub fn subscribe(&mut self, now_ms: u64) {
        for tenant in TENANTS {
            let own = supervisor_of(tenant);
            let Some(device) = self.devices.get_mut(&Party::Phone(own)) else { continue };
            device.wire.now_ms = now_ms;
            let others =
                numbers(tenant, Kind::Extension).filter(|number| *number != own).map(Target::Internal);
            let codes = device.codes;
            for key in others.chain([Target::Slot]) {
                let dialog = device.new_dialog(&own.to_string(), &codes.dialled(key));
                let content = Content::default().header("Event", "dialog");
                device.account.send(&mut device.wire, dialog, "SUBSCRIBE", content);
            }
        }
    }

    /// Carries out a user's action. Those of programs are the owner's job.
    pub fn act(&mut self, now_ms: u64, action: &Action) {
        let Some(device) = action.user().and_then(|by| self.devices.get_mut(&by)) else { return };
        device.wire.now_ms = now_ms;
        let (mut digits, codes) = (String::new(), device.codes);
        match action {
            Action::Dial { to, .. } => device.dial_target("", *to),
            Action::Retrieve { .. } => device.dial(codes.unpark),
            Action::PickUp { of, .. } => device.dial(&format!("{}{of}", codes.pickup)),
            Action::GroupPickUp { .. } => device.dial(codes.group_pickup),
            Action::Pull { .. } => device.dial("*40"),
            Action::Monitor { of, .. } => device.dial(&format!("{}{of}", codes.monitor)),
            Action::Answer { .. } => {
                device.line(&[Ringing]).into_iter().for_each(|(line, wire)| line.answer(wire))
            }
            Action::Reject { .. } => {
                device.line(&[Ringing]).into_iter().for_each(|(line, wire)| line.hang_up(wire))
            }
            Action::Redirect { to, .. } => {
                let content = device.redirection(*to);
                device
                    .line(&[Ringing])
                    .into_iter()
                    .for_each(|(line, wire)| line.end(wire, 302, content.clone()));
            }
            Action::HangUp { .. } => {
                device
                    .line(&[Connected, Calling, Holding])
                    .into_iter()
                    .for_each(|(line, wire)| line.hang_up(wire));
            }
            Action::Hold { .. } | Action::Resume { .. } => {
                let holds = matches!(action, Action::Hold { .. });
                if let Some((line, wire)) = device.line(&[if holds { Connected } else { Holding }]) {
                    line.session.holds = holds;
                    line.pursue(wire, Intent::Offer);
                }
            }
            Action::BlindTransfer { to, .. } => device.transfer_blind(*to),
            Action::Park { .. } => device.transfer_blind(Target::Slot),
            Action::AttendedTransfer { .. } | Action::SemiAttendedTransfer { .. } => {
                device.transfer_attended()
            }
            Action::DtmfTransfer { to, .. } => digits = format!("*2{}#", to.national()),
            Action::ToggleRecording { .. } => digits = "*1".to_owned(),
            Action::Handover { .. } => digits = "*40".to_owned(),
            Action::Press { key, .. } => digits = key.to_string(),
            Action::DirectDial { of, .. } => digits = format!("8{of}"),
            _ => device.dial_office_feature(action),
        }
        let method = device.dtmf;
        match device.line(&[Connected]).filter(|_| !digits.is_empty()) {
            Some((line, wire)) if method == Dtmf::Info => {
                line.digits = digits;
                line.send_next_digit(wire);
            }
            Some((line, _)) => self.digits.extend(line.session.stream.clone().map(|stream| Digits {
                stream,
                method,
                digits,
            })),
            None => {}
        }
        device.tidy();
    }

    /// The transport of the device at this address, as a Via names it.
    pub fn transport_at(&self, address: SocketAddr) -> &'static str {
        let device = self.devices.values().find(|device| device.address == address);
        device.map_or("UDP", |device| device.wire.style.transport)
    }

    /// A node has died, and its connections have closed. Their phones register at their next node.
    pub fn on_node_lost(&mut self, now_ms: u64, node: SocketAddr) {
        self.devices.values_mut().for_each(|device| device.wire.habits.on_node_lost(node));
        let is_connected = |device: &&mut Device| {
            device.wire.style.transport != "UDP"
                && device.nodes.first().copied().map(ipv6_of) == Some(ipv6_of(node))
        };
        for device in self.devices.values_mut().filter(is_connected) {
            device.nodes.rotate_left(1);
            device.wire.now_ms = now_ms;
            device.register();
        }
    }

    /// The digits that this party dials for a target.
    pub fn digits_for(&self, party: Party, to: Target) -> Option<String> {
        Some(self.devices.get(&party)?.digits_for(to))
    }

    /// The Call-ID of the call that a program controls for this party.
    pub fn call_id_of(&mut self, party: Party) -> Option<String> {
        Some(self.devices.get_mut(&party)?.line(&[Connected, Holding])?.0.dialog.call_id.clone())
    }

    pub fn receive(&mut self, now_ms: u64, datagram: &Datagram) {
        let message = &datagram.message;
        // A carrier's subscribers share its hosts, whose addresses differ in the last bit.
        let host = |address: SocketAddr| match address {
            SocketAddr::V4(address) => address.ip().to_bits() >> 1,
            SocketAddr::V6(_) => 0,
        };
        let user = user_of(message.request_uri());
        let is_ping = message.method().as_str() == "OPTIONS" && message.to().tag().is_none();
        let is_addressed = |device: &&mut Device| match device.party.carrier() {
            None => device.address == datagram.to,
            Some(_) if host(device.address) != host(datagram.to) => false,
            Some(_) if message.is_request() => is_ping || user == Some(device.party.number()),
            Some(_) => message.via_top_text().contains(&format!("z9hG4bK{}-", device.party)),
        };
        if let Some(device) = self.devices.values_mut().find(is_addressed) {
            device.wire.now_ms = now_ms;
            device.receive(datagram);
            self.digits.extend(device.send_entry());
        }
    }

    /// The datagrams to send, in order.
    pub fn take_datagrams(&mut self) -> Vec<Datagram> {
        self.devices.values_mut().flat_map(|device| std::mem::take(&mut device.wire.outbox)).collect()
    }

    pub fn take_digits(&mut self) -> Vec<Digits> {
        std::mem::take(&mut self.digits)
    }

    /// Whether a device's own signalling is still in progress.
    pub fn is_waiting(&self) -> bool {
        let retries = |device: &Device| device.lines.iter().any(|line| line.retry_ms.is_some());
        self.devices.values().any(|device| device.wire.is_waiting() || retries(device))
    }

    pub fn poll_timeout(&self) -> Option<u64> {
        self.devices.values().filter_map(Device::poll_timeout).min()
    }

    pub fn handle_timeout(&mut self, now_ms: u64) {
        for device in
            self.devices.values_mut().filter(|device| device.poll_timeout().is_some_and(|at| at <= now_ms))
        {
            device.wire.now_ms = now_ms;
            device.handle_timeout();
            self.digits.extend(device.send_entry());
        }
    }

    pub fn dialogs(&self) -> impl Iterator<Item = SeenDialog<'_>> {
        self.devices.values().flat_map(|device| &device.lines).filter_map(|line| {
            Some(SeenDialog {
                call_id: &line.dialog.call_id,
                remote_tag: line.dialog.remote.split_once(";tag=").map(|(_, tag)| tag),
                state: line.state()?,
                is_confirmed: line.state() >= Some(Connected)
                    && (line.is_acknowledged || line.answered_ms.is_none()),
                media: line.session.stream.as_ref().map(|stream| stream.remote.address),
            })
        })
    }

    pub fn streams(&self) -> Vec<LineStream<'_>> {
        let mut streams = Vec::new();
        for device in self.devices.values() {
            let connected = || device.lines.iter().filter(|line| line.state() == Some(Connected));
            for line in connected() {
                let partner = |call_id| connected().find(|other| other.dialog.call_id == call_id);
                let relays_to =
                    line.partner.as_deref().map(|call_id| partner(call_id)?.session.stream.as_ref());
                let stream = line.session.stream.as_ref();
                streams.extend(stream.map(|stream| LineStream { party: device.party, stream, relays_to }));
            }
        }
        streams
    }

    /// The devices' displays, and their events since the last time.
    pub fn observe(&mut self) -> Observation {
        let mut seen = Observation::default();
        for (party, device) in &mut self.devices {
            if !device.lines.is_empty() {
                seen.lines.insert(*party, device.lines.iter().filter_map(line::Line::seen).collect());
            }
            let tenant = party.extension().map(tenant_of).unwrap_or_default();
            let park = device.codes.park;
            let name = |key: &str| if key == park { Target::Slot.dialled() } else { key.to_owned() };
            seen.blf
                .extend(device.account.keys.iter().map(|(key, (_, shown))| ((tenant, name(key)), *shown)));
            seen.invited.extend(std::mem::take(&mut device.is_invited).then_some(*party));
            seen.mwi.extend(device.account.has_messages.then_some(*party));
            seen.refusals.append(&mut device.refusals);
            seen.errors.append(&mut device.errors);
            seen.rejections.append(&mut device.rejections);
            if device.diversions > 0 {
                seen.diversions.insert(*party, std::mem::take(&mut device.diversions));
            }
        }
        seen
    }

    /// The outbound calls that carriers have answered and ended, with their seconds.
    pub fn carried(&self) -> Vec<(Party, u64)> {
        let carriers = self.devices.values().filter(|device| device.party.carrier().is_some());
        carriers.flat_map(|device| device.carried.iter().map(|seconds| (device.party, *seconds))).collect()
    }
}
