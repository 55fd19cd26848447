//! Announces that an address has moved to this machine, with a gratuitous ARP request (RFC 5227 section 3) or an
//! unsolicited neighbour advertisement (RFC 4861 section 7.2.6). Routers then update their caches immediately.

use std::io;
use std::net::{IpAddr, Ipv4Addr, Ipv6Addr};

use pnet_datalink::{Channel, Config, NetworkInterface, channel};

pub(super) type Mac = [u8; 6];

const BROADCAST: Mac = [0xff; 6];
/// The all-nodes multicast address and its Ethernet address.
const ALL_NODES: Ipv6Addr = Ipv6Addr::new(0xff02, 0, 0, 0, 0, 0, 0, 1);
const ALL_NODES_MAC: Mac = [0x33, 0x33, 0, 0, 0, 1];
pub(super) const ICMPV6: u8 = 58;

/// Sends one announcement.
pub(super) fn announce(on: &NetworkInterface, address: IpAddr) -> io::Result<()> {
    let mac = on.mac.ok_or(io::ErrorKind::Unsupported)?.octets();
    let frame = match address {
        IpAddr::V4(address) => arp(mac, address),
        IpAddr::V6(address) => advertisement(mac, address),
    };
    // The raw socket receives all traffic on the interface, so it is closed right after the send.
    let Channel::Ethernet(mut sender, _) = channel(on, Config { promiscuous: false, ..Config::default() })?
    else {
        return Err(io::ErrorKind::Unsupported.into());
    };
    sender.send_to(&frame, None).unwrap_or(Ok(()))
}

fn ethernet(to: Mac, from: Mac, kind: u16) -> Vec<u8> {
    [&to[..], &from, &kind.to_be_bytes()].concat()
}

/// A gratuitous ARP request: sender and target are the same.
fn arp(mac: Mac, address: Ipv4Addr) -> Vec<u8> {
    arp_request(mac, address, address)
}

pub(super) fn arp_request(mac: Mac, sender: Ipv4Addr, target: Ipv4Addr) -> Vec<u8> {
    let mut frame = ethernet(BROADCAST, mac, 0x0806);
    // Hardware type Ethernet, protocol IPv4, their address lengths, and operation "request".
    frame.extend([0, 1, 8, 0, 6, 4, 0, 1]);
    frame.extend([&mac[..], &sender.octets(), &[0; 6], &target.octets()].concat());
    frame
}

fn advertisement(mac: Mac, address: Ipv6Addr) -> Vec<u8> {
    // Type 136, the override flag, the target address, and the target link-layer address option.
    let message = [&[136, 0, 0, 0, 0x20, 0, 0, 0][..], &address.octets(), &[2, 1], &mac].concat();
    icmpv6((mac, address), (ALL_NODES_MAC, ALL_NODES), message)
}

/// The frame of an ICMPv6 message, with the checksum filled in.
pub(super) fn icmpv6(from: (Mac, Ipv6Addr), to: (Mac, Ipv6Addr), mut message: Vec<u8>) -> Vec<u8> {
    let length = u8::try_from(message.len()).unwrap_or(0);
    let addresses = [from.1.octets(), to.1.octets()].concat();
    let sum = checksum(addresses.iter().chain(&[0, 0, 0, length, 0, 0, 0, ICMPV6]).chain(&message));
    message.splice(2..4, sum.to_be_bytes());
    [&ethernet(to.0, from.0, 0x86dd)[..], &[0x60, 0, 0, 0, 0, length, ICMPV6, 255], &addresses, &message]
        .concat()
}

/// The Internet checksum (RFC 1071) of an even number of octets.
fn checksum<'a>(octets: impl Iterator<Item = &'a u8>) -> u16 {
    let sum = octets
        .enumerate()
        .fold(0_u32, |sum, (at, octet)| sum + (u32::from(*octet) << if at % 2 == 0 { 8 } else { 0 }));
    let folded = (sum & 0xffff) + (sum >> 16);
    !u16::try_from((folded & 0xffff) + (folded >> 16)).unwrap_or(u16::MAX)
}

#[cfg(test)]
mod tests {
    use super::*;

    const MAC: Mac = [2, 0, 0, 0, 0, 7];

    #[test]
    fn a_gratuitous_arp_has_the_same_sender_and_target() {
        let frame = arp(MAC, Ipv4Addr::new(192, 0, 2, 11));
        assert_eq!(frame.len(), 42);
        assert_eq!((&frame[..6], &frame[6..12], &frame[12..14]), (&[0xff; 6][..], &MAC[..], &[8, 6][..]));
        assert_eq!((&frame[28..32], &frame[38..42]), (&[192, 0, 2, 11][..], &[192, 0, 2, 11][..]));
    }

    #[test]
    fn a_neighbour_advertisement_has_a_valid_checksum() {
        let address: Ipv6Addr = "2001:db8::11".parse().unwrap();
        let frame = advertisement(MAC, address);
        let (ip, message) = (&frame[14..54], &frame[54..]);
        assert_eq!((message.len(), ip[5], ip[7]), (32, 32, 255));
        let pseudo = [&ip[8..40], &[0, 0, 0, 32, 0, 0, 0, ICMPV6]].concat();
        assert_eq!(checksum(pseudo.iter().chain(message)), 0);
        assert_eq!((&message[8..24], &message[26..32]), (&address.octets()[..], &MAC[..]));
    }
}
