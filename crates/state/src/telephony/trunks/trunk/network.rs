//! IP networks in CIDR notation, for source address ACLs.

use std::fmt;
use std::net::IpAddr;
use std::str::FromStr;

use serde::{Deserialize, Deserializer, Serialize, Serializer};
use tandem_encoding::Record;

/// An IP network in CIDR notation.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Record)]
pub struct Network {
    /// The network address.
    #[n(1)]
    pub address: IpAddr,
    /// The prefix length.
    #[n(2)]
    pub bits: u8,
}

impl Network {
    /// The network that has only this address.
    pub(crate) fn of_host(address: IpAddr) -> Network {
        let address = address.to_canonical();
        Network { address, bits: if address.is_ipv4() { 32 } else { 128 } }
    }

    pub(crate) fn overlaps(&self, other: Network) -> bool {
        self.contains(other.address) || other.contains(self.address)
    }

    /// Whether the network contains this address.
    pub fn contains(&self, address: IpAddr) -> bool {
        match (self.address, address.to_canonical()) {
            (IpAddr::V4(own), IpAddr::V4(other)) => {
                let mask = u32::MAX.checked_shl(32 - u32::from(self.bits)).unwrap_or(0);
                (own.to_bits() ^ other.to_bits()) & mask == 0
            }
            (IpAddr::V6(own), IpAddr::V6(other)) => {
                let mask = u128::MAX.checked_shl(128 - u32::from(self.bits)).unwrap_or(0);
                (own.to_bits() ^ other.to_bits()) & mask == 0
            }
            _ => false,
        }
    }

    /// The first and the last address of the network.
    pub fn range(&self) -> std::ops::RangeInclusive<IpAddr> {
        let last = match self.address {
            IpAddr::V4(first) => {
                IpAddr::V4((first.to_bits() | u32::MAX.checked_shr(self.bits.into()).unwrap_or(0)).into())
            }
            IpAddr::V6(first) => {
                IpAddr::V6((first.to_bits() | u128::MAX.checked_shr(self.bits.into()).unwrap_or(0)).into())
            }
        };
        self.address..=last
    }

    /// Whether the network is larger than any that one company owns. The source address is all that authenticates an
    /// inbound call.
    pub(crate) fn is_wide(&self) -> bool {
        self.bits < if self.address.is_ipv4() { 8 } else { 16 }
    }

    /// Whether its text would be read back as this network.
    pub(crate) fn is_well_formed(&self) -> bool {
        self.bits <= if self.address.is_ipv4() { 32 } else { 128 } && self.host_bits_are_zero()
    }

    /// Whether all host bits are zero.
    pub(super) fn host_bits_are_zero(&self) -> bool {
        match self.address {
            IpAddr::V4(own) => own.to_bits().checked_shl(self.bits.into()).unwrap_or(0) == 0,
            IpAddr::V6(own) => own.to_bits().checked_shl(self.bits.into()).unwrap_or(0) == 0,
        }
    }
}

impl FromStr for Network {
    type Err = String;

    fn from_str(text: &str) -> Result<Network, String> {
        let odd = || format!("{text:?} is neither an address nor a network such as 192.0.2.0/24");
        let (address, bits) =
            text.split_once('/').map_or((text, None), |(address, bits)| (address, Some(bits)));
        let address: IpAddr = address.parse().map_err(|_| odd())?;
        let max_bits = if address.is_ipv4() { 32 } else { 128 };
        let bits = bits.map_or(Some(max_bits), |bits| bits.parse().ok().filter(|bits| *bits <= max_bits));
        let network = Network { address, bits: bits.ok_or_else(odd)? };
        match network.host_bits_are_zero() {
            true => Ok(network),
            false => Err(format!("{text:?} has bits set behind its /{}", network.bits)),
        }
    }
}

impl fmt::Display for Network {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}/{}", self.address, self.bits)
    }
}

impl Serialize for Network {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        serializer.collect_str(self)
    }
}

impl<'de> Deserialize<'de> for Network {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        String::deserialize(deserializer)?.parse().map_err(serde::de::Error::custom)
    }
}
