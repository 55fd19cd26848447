//! Lines of T.38 (its annex D), where the switch itself is the fax machine.
//!
//! The switch speaks version 0, which every gateway knows: modems up to 14,400 bit/s, with redundancy against loss.

use super::media::{Attribute, Media};

/// What a line of T.38 allows, within what the switch can do.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Terms {
    /// The fastest modem, in bits a second.
    pub bit_rate: u16,
    /// The longest datagram that the line's writer takes, in octets.
    pub datagram_max: u16,
    /// Datagrams may repeat earlier packets.
    pub is_redundant: bool,
}

/// The slowest modem. Some gateways write the rate in other units; that counts as not written.
const BIT_RATE_MIN: u16 = 2_400;

impl Terms {
    /// What the switch offers.
    pub const OWN: Terms = Terms { bit_rate: 14_400, datagram_max: 400, is_redundant: true };

    /// Reads a line. Names are compared without case; what is missing or unreadable is as in [`Terms::OWN`].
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

    /// The switch's line at this port, which agrees to these terms.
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
