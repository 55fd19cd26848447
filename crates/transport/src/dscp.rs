//! DSCP marking (RFC 2474): the class with which routers queue a socket's packets.

use std::net::IpAddr;
use std::os::fd::AsFd;
use std::str::FromStr;

use rustix::net::sockopt;

/// A differentiated services code point, 0 to 63. The default is 0, best effort.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default)]
pub struct Dscp(u8);

impl Dscp {
    /// Expedited forwarding (RFC 3246), the usual class of voice.
    pub const EF: Dscp = Dscp(46);
    /// The usual class of call signalling.
    pub const CS3: Dscp = Dscp(24);

    /// Marks the packets of a socket whose local address is `local`. A socket that cannot be marked still works.
    pub(crate) fn mark(self, socket: impl AsFd, local: IpAddr) {
        if self.0 == 0 {
            return;
        }
        // An IPv6 socket needs both options, because it can have IPv4 peers.
        let class = self.0 << 2;
        let marked = sockopt::set_ip_tos(&socket, class);
        let marked = if local.is_ipv6() { sockopt::set_ipv6_tclass(&socket, class.into()) } else { marked };
        if let Err(error) = marked {
            tracing::debug!(%local, %error, "cannot set the DSCP of a socket");
        }
    }
}

impl FromStr for Dscp {
    type Err = &'static str;

    /// Reads a class name, such as `EF`, `CS3` or `AF31`, or a decimal number.
    fn from_str(text: &str) -> Result<Dscp, Self::Err> {
        let value = match text.to_ascii_uppercase().as_bytes() {
            b"EF" => Some(Dscp::EF.0),
            [b'C', b'S', class @ b'0'..=b'7'] => Some((class - b'0') * 8),
            [b'A', b'F', class @ b'1'..=b'4', drop @ b'1'..=b'3'] => {
                Some((class - b'0') * 8 + (drop - b'0') * 2)
            }
            _ => text.parse().ok().filter(|value| *value < 64),
        };
        value
            .map(Dscp)
            .ok_or("give a DSCP class (\"EF\", \"CS0\" to \"CS7\", \"AF11\" to \"AF43\") or 0 to 63")
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn names_and_numbers_are_read() {
        let read = |text: &str| text.parse().ok().map(|Dscp(value)| value);
        assert_eq!(["ef", "CS3", "AF31", "AF43", "0", "63"].map(read), [46, 24, 26, 38, 0, 63].map(Some));
        assert_eq!(["64", "184", "-1", "CS8", "AF51", ""].map(read), [None; 6]);
    }

    #[test]
    fn the_code_point_is_in_the_upper_six_bits() {
        let socket = std::net::UdpSocket::bind("127.0.0.1:0").unwrap();
        Dscp::EF.mark(&socket, socket.local_addr().unwrap().ip());
        assert_eq!(sockopt::ip_tos(&socket).unwrap(), 0xb8);
    }
}
