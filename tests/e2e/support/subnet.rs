//! Allocates loopback subnets, so that tests run in parallel without sharing an address.

use std::fs::File;
use std::io::{Read, Seek, Write};
use std::net::{Ipv4Addr, TcpListener, UdpSocket};
use std::ops::RangeInclusive;

/// The third octets that tests use. Lower ones are left to demos and fault scripts.
const SUBNETS: RangeInclusive<u8> = 72..=254;
/// A process claims a subnet by binding this host number and port in it.
const CLAIM: (u8, u16) = (254, 7399);

/// Claims 127.0.N.0/24 until this process exits, and returns N. Subnets are allocated round robin, so an earlier test's
/// nodes have long stopped before one is reused, and a failed test's directory remains for inspection.
pub fn subnet() -> u8 {
    let path = super::scratch_root().join("last-subnet");
    let mut file =
        File::options().read(true).write(true).create(true).truncate(false).open(path).expect("a file");
    file.lock().expect("a lock");
    let mut last = [0];
    let _ = file.read_exact(&mut last);
    let (earlier, later): (Vec<u8>, Vec<u8>) = SUBNETS.partition(|net| *net <= last[0]);
    let net = later.into_iter().chain(earlier).find(|net| claim(*net)).expect("a free subnet");
    file.rewind().and_then(|()| file.write_all(&[net])).expect("a writable file");
    net
}

fn claim(net: u8) -> bool {
    let at = |host| Ipv4Addr::new(127, 0, net, host);
    let Ok(claim) = UdpSocket::bind((at(CLAIM.0), CLAIM.1)) else { return false };
    std::mem::forget(claim);
    (1..=3).all(|node| TcpListener::bind((at(node), 7400)).is_ok())
}
