//! Loopback subnets, so that tests run side by side without sharing an address.

use std::fs::File;
use std::io::{Read, Seek, Write};
use std::net::{Ipv4Addr, TcpListener, UdpSocket};
use std::ops::RangeInclusive;

/// The third octets in use. Lower ones are left to demos and fault scripts.
const SUBNETS: RangeInclusive<u8> = 72..=254;
/// A process claims a subnet by binding this port at its last address.
const CLAIM: (u8, u16) = (254, 7399);

/// Claims 127.0.N.0/24 until this process ends, and returns N. Subnets are given out in turn, so the nodes of an earlier
/// test have long stopped, and its directory is still there after a failure.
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
