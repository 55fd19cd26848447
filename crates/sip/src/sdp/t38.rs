//! T.38 m-lines (annex D) for calls in which Tandem is the fax terminal.
//!
//! Tandem implements version 0, which every gateway supports: modems up to 14,400 bit/s, with redundancy against packet
//! loss.

use super::media::{Attribute, Media};

/// The parameters of a T.38 m-line, limited to what Tandem supports.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct T38Params {
    /// The maximum modem rate, in bit/s.
    pub bit_rate: u16,
    /// The largest datagram that the SDP's author accepts, in bytes.
    pub datagram_max: u16,
    /// Datagrams may repeat earlier packets.
    pub is_redundant: bool,
}

/// The lowest modem rate. Some gateways state the rate in other units; such a value is ignored.
const BIT_RATE_MIN: u16 = 2_400;

impl T38Params {
    /// The parameters that Tandem offers.
    pub const OWN: T38Params = T38Params { bit_rate: 14_400, datagram_max: 400, is_redundant: true };

    /// Parses an m-line. Names are case-insensitive; missing or invalid values default to [`T38Params::OWN`].
    pub fn of(line: &Media) -> T38Params {
        let value = |name: &str| {
            let found = line.attributes.iter().find(|attribute| attribute.name.eq_ignore_ascii_case(name));
            Some(found?.value.as_deref()?.trim())
        };
        let within = |name, least: u16, most: u16| {
            let number = value(name).and_then(|text| text.parse().ok());
            number.filter(|number| (least..=most).contains(number)).unwrap_or(most)
        };
        T38Params {
            bit_rate: within("T38MaxBitRate", BIT_RATE_MIN, T38Params::OWN.bit_rate),
            datagram_max: within("T38FaxMaxDatagram", 1, T38Params::OWN.datagram_max),
            is_redundant: value("T38FaxUdpEC").is_none_or(|kind| !kind.eq_ignore_ascii_case("t38UDPNoEC")),
        }
    }

    /// Tandem's m-line on this port, accepting these parameters.
    pub fn line(self, port: u16) -> Media {
        let attributes = vec![
            Attribute::new("T38FaxVersion", "0"),
            Attribute::new("T38MaxBitRate", self.bit_rate.to_string()),
            Attribute::new("T38FaxRateManagement", "transferredTCF"),
            Attribute::new("T38FaxMaxBuffer", "2000"),
            Attribute::new("T38FaxMaxDatagram", T38Params::OWN.datagram_max.to_string()),
            Attribute::new("T38FaxUdpEC", if self.is_redundant { "t38UDPRedundancy" } else { "t38UDPNoEC" }),
        ];
        Media {
            kind: "image".to_owned(),
            port,
            protocol: "udptl".to_owned(),
            formats: vec!["t38".to_owned()],
            connection: None,
            bandwidths: Vec::new(),
            attributes,
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn params(pairs: &[(&str, &str)]) -> T38Params {
        let attributes = pairs.iter().map(|(name, value)| Attribute::new(name, *value)).collect();
        T38Params::of(&Media { attributes, ..T38Params::OWN.line(4000) })
    }

    #[test]
    fn parameters_are_limited_to_what_both_sides_support() {
        let slow =
            params(&[("T38maxBitRate", " 9600"), ("T38FaxMaxDatagram", "72"), ("T38FaxUdpEC", "t38UDPNoEC")]);
        assert_eq!(slow, T38Params { bit_rate: 9_600, datagram_max: 72, is_redundant: false });
        assert_eq!(T38Params::of(&slow.line(4000)), T38Params { datagram_max: 400, ..slow });
        let fast = [("T38MaxBitRate", "33600"), ("T38FaxMaxDatagram", "1400"), ("T38FaxUdpEC", "t38UDPFEC")];
        assert_eq!(params(&fast), T38Params::OWN);
        assert_eq!(params(&[("T38MaxBitRate", "144"), ("T38FaxMaxDatagram", "-1")]), T38Params::OWN);
    }
}
