//! The encoding of IP addresses: 4 or 16 bytes, followed by two for the port of a socket address.

use std::net::{IpAddr, Ipv4Addr, Ipv6Addr, SocketAddr};

use crate::{DecodeError, Reader, Record, Shape, Writer};

impl Record for SocketAddr {
    const SHAPE: Shape = Shape::Bytes;

    fn put(&self, to: &mut Writer) {
        let begun = to.begin();
        put_ip(self.ip(), to);
        to.raw(&self.port().to_be_bytes());
        to.end(begun);
    }

    fn take(from: &mut Reader<'_>) -> Result<Self, DecodeError> {
        let (ip, port) = from.bytes()?.split_last_chunk::<2>().ok_or(INVALID_LENGTH)?;
        Ok(SocketAddr::new(take_ip(ip)?, u16::from_be_bytes(*port)))
    }
}

impl Record for IpAddr {
    const SHAPE: Shape = Shape::Bytes;

    fn put(&self, to: &mut Writer) {
        let begun = to.begin();
        put_ip(*self, to);
        to.end(begun);
    }

    fn take(from: &mut Reader<'_>) -> Result<Self, DecodeError> {
        take_ip(from.bytes()?)
    }
}

const INVALID_LENGTH: DecodeError = DecodeError::Malformed("an IP address has an invalid length");

fn put_ip(ip: IpAddr, to: &mut Writer) {
    match ip {
        IpAddr::V4(ip) => to.raw(&ip.octets()),
        IpAddr::V6(ip) => to.raw(&ip.octets()),
    }
}

fn take_ip(bytes: &[u8]) -> Result<IpAddr, DecodeError> {
    match (<[u8; 4]>::try_from(bytes), <[u8; 16]>::try_from(bytes)) {
        (Ok(ip), _) => Ok(IpAddr::V4(Ipv4Addr::from(ip))),
        (_, Ok(ip)) => Ok(IpAddr::V6(Ipv6Addr::from(ip))),
        (Err(_), Err(_)) => Err(INVALID_LENGTH),
    }
}
