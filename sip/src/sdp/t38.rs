//! T.38 m-lines (annex D) for calls in which Tandem is the fax terminal.
//!
//! Tandem implements version 0, which every gateway supports: modems up to 14,400 bit/s, with redundancy against packet
//! loss.

use super::media::{Attribute, Media};

/// The parameters of a T.38 m-line, limited to what Tandem supports.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Terms {
    /// The maximum modem rate, in bit/s.
    pub bit_rate: u16,
    /// The largest datagram that the SDP's author accepts, in bytes.
    pub datagram_max: u16,
    /// Datagrams may repeat earlier packets.
    pub is_redundant: bool,
}

/// The lowest modem rate. Some gateways state the rate in other units; such a value is ignored.
const BIT_RATE_MIN: u16 = 2_400;

impl Terms {
    /// The parameters that Tandem offers.
    pub const OWN: Terms = Terms { bit_rate: 14_400, datagram_max: 400, is_redundant: true };

    /// Parses an m-line. Names are case-insensitive; missing or invalid values default to [`T38Params::OWN`].
    pub fn of(line: &Media) -> Terms {
        let value = |name: &str| {
            let found = line.attributes.iter().find(|attribute| attribute.name.eq_ignore_ascii_case(name));
            Some(found?.value.as_deref()?.trim())
        };
        let within = |name, least: u16, most: u16| {
            let number = value(name).and_then(|text| text.parse().ok());
            number.filter(|number| (least..=most).contains(number)).unwrap_or(most)
        };
        Terms {
            bit_rate: within("T38MaxBitRate", BIT_RATE_MIN, Terms::OWN.bit_rate),
            datagram_max: within("T38FaxMaxDatagram", 1, Terms::OWN.datagram_max),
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
            Attribute::new("T38FaxMaxDatagram", Terms::OWN.datagram_max.to_string()),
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

    fn terms(said: &[(&str, &str)]) -> Terms {
        let attributes = said.iter().map(|(name, value)| Attribute::new(name, *value)).collect();
        Terms::of(&Media { attributes, ..Terms::OWN.line(4000) })
    }

    #[test]
    fn a_gateway_gets_no_more_than_it_takes_and_than_the_switch_can() {
        let slow =
            terms(&[("T38maxBitRate", " 9600"), ("T38FaxMaxDatagram", "72"), ("T38FaxUdpEC", "t38UDPNoEC")]);
        assert_eq!(slow, Terms { bit_rate: 9_600, datagram_max: 72, is_redundant: false });
        assert_eq!(Terms::of(&slow.line(4000)), Terms { datagram_max: 400, ..slow });
        let fast = [("T38MaxBitRate", "33600"), ("T38FaxMaxDatagram", "1400"), ("T38FaxUdpEC", "t38UDPFEC")];
        assert_eq!(terms(&fast), Terms::OWN);
        assert_eq!(terms(&[("T38MaxBitRate", "144"), ("T38FaxMaxDatagram", "-1")]), Terms::OWN);
    }
}
