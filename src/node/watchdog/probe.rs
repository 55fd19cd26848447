//! Duplicate address detection, by ARP probes (RFC 5227 section 2.1) and neighbour solicitations (RFC 4862 section
//! 5.4).
//!
//! A node without a quorum cannot tell from the cluster whether its site's other node is dead or has taken over its
//! service address. The link can tell. Probes have no sender address, so they change no neighbour's cache.

use std::collections::BTreeMap;
use std::io;
use std::net::{IpAddr, Ipv4Addr, Ipv6Addr};
use std::sync::{Arc, Mutex, PoisonError, Weak};
use std::time::{Duration, Instant};

use pnet_datalink::{Channel, Config, channel, interfaces};

use super::announce::{ICMPV6, Mac, arp_request, icmpv6};

const ROUND: Duration = Duration::from_millis(250);
/// Unanswered probes in a row after which an address counts as unused. A node with a quorum takes an address over
/// within that time after the lease's end.
const UNANSWERED_MIN: u32 = 6;

/// The number of unanswered probes in a row, by address.
type Unanswered = Mutex<BTreeMap<IpAddr, u32>>;

/// Probes on a thread of their own, which ends when this is dropped.
pub(super) struct Probes(Arc<Unanswered>);

impl Probes {
    pub(super) fn start(interface: String, addresses: Vec<IpAddr>) -> Probes {
        let unanswered = Arc::new(Mutex::new(addresses.iter().map(|address| (*address, 0)).collect()));
        let results = Arc::downgrade(&unanswered);
        let thread = std::thread::Builder::new().name("probes".to_owned());
        if let Err(error) = thread.spawn(move || run(&interface, &addresses, &results)) {
            tracing::error!(%error, "service addresses cannot be probed");
        }
        Probes(unanswered)
    }

    pub(super) fn are_for(&self, addresses: &[IpAddr]) -> bool {
        self.0.lock().unwrap_or_else(PoisonError::into_inner).keys().eq(addresses)
    }

    /// Whether no other machine on the link answers for the address.
    pub(super) fn is_unused(&self, address: IpAddr) -> bool {
        let unanswered = self.0.lock().unwrap_or_else(PoisonError::into_inner);
        unanswered.get(&address).is_some_and(|count| *count >= UNANSWERED_MIN)
    }
}

fn run(interface: &str, addresses: &[IpAddr], results: &Weak<Unanswered>) {
    loop {
        // A probe that could not be sent, as on a link without carrier, does not count as unanswered.
        let used = round(interface, addresses).unwrap_or_else(|error| {
            tracing::debug!(%error, interface, "service addresses cannot be probed");
            std::thread::sleep(ROUND);
            addresses.to_vec()
        });
        let Some(results) = results.upgrade() else { return };
        for (address, count) in results.lock().unwrap_or_else(PoisonError::into_inner).iter_mut() {
            *count = if used.contains(address) { 0 } else { count.saturating_add(1) };
        }
    }
}

/// Probes each address once. Returns those that another machine claims.
fn round(interface: &str, addresses: &[IpAddr]) -> io::Result<Vec<IpAddr>> {
    let all = interfaces();
    let own: Vec<Mac> = all.iter().filter_map(|one| Some(one.mac?.octets())).collect();
    let on = all
        .iter()
        .find(|one| one.name == interface && one.is_lower_up())
        .ok_or(io::ErrorKind::NetworkDown)?;
    let mac = on.mac.ok_or(io::ErrorKind::Unsupported)?.octets();
    let config = Config { promiscuous: false, read_timeout: Some(ROUND / 5), ..Config::default() };
    let Channel::Ethernet(mut sender, mut receiver) = channel(on, config)? else {
        return Err(io::ErrorKind::Unsupported.into());
    };
    for address in addresses {
        sender.send_to(&probe(mac, *address), None).unwrap_or(Ok(()))?;
    }
    let (began, mut used) = (Instant::now(), Vec::new());
    while began.elapsed() < ROUND {
        match receiver.next() {
            // Linux answers on every interface for every address of the machine.
            Ok(frame) => {
                used.extend(claim(frame).filter(|(by, _)| !own.contains(by)).map(|(_, address)| address))
            }
            Err(error) if error.kind() == io::ErrorKind::TimedOut => {}
            Err(error) => return Err(error),
        }
    }
    Ok(used)
}

fn probe(mac: Mac, address: IpAddr) -> Vec<u8> {
    match address {
        IpAddr::V4(address) => arp_request(mac, Ipv4Addr::UNSPECIFIED, address),
        IpAddr::V6(address) => {
            let [.., a, b, c] = address.octets();
            let solicited = Ipv6Addr::from([0xff, 2, 0, 0, 0, 0, 0, 0, 0, 0, 0, 1, 0xff, a, b, c]);
            let message = [&[135, 0, 0, 0, 0, 0, 0, 0][..], &address.octets()].concat();
            icmpv6((mac, Ipv6Addr::UNSPECIFIED), ([0x33, 0x33, 0xff, a, b, c], solicited), message)
        }
    }
}

/// The sender of an ARP packet or a neighbour advertisement, and the address that it claims.
fn claim(frame: &[u8]) -> Option<(Mac, IpAddr)> {
    let sender = frame.get(6..12)?.try_into().ok()?;
    let address = match frame.get(12..14)? {
        [0x08, 0x06] => IpAddr::from(<[u8; 4]>::try_from(frame.get(28..32)?).ok()?),
        [0x86, 0xdd] if frame.get(20) == Some(&ICMPV6) && frame.get(54) == Some(&136) => {
            IpAddr::from(<[u8; 16]>::try_from(frame.get(62..78)?).ok()?)
        }
        _ => return None,
    };
    Some((sender, address))
}
