//! SIP transports (UDP, TCP, TLS, WebSocket), with their names and properties.

use std::fmt;

/// A SIP transport.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub enum Transport {
    Udp,
    Tcp,
    Tls,
    /// A WebSocket (RFC 7118).
    Ws,
    /// A WebSocket over TLS.
    Wss,
}

/// The properties of a transport.
struct TransportProperties {
    /// The name in a Via.
    via: &'static str,
    /// The `transport` parameter of a URI, which is `ws` with or without TLS (RFC 7118 section 5.2.1).
    uri: &'static str,
    /// The metric label.
    label: &'static str,
    is_reliable: bool,
}

impl Transport {
    const fn properties(self) -> TransportProperties {
        match self {
            Self::Udp => TransportProperties { via: "UDP", uri: "udp", label: "udp", is_reliable: false },
            Self::Tcp => TransportProperties { via: "TCP", uri: "tcp", label: "tcp", is_reliable: true },
            Self::Tls => TransportProperties { via: "TLS", uri: "tls", label: "tls", is_reliable: true },
            Self::Ws => TransportProperties { via: "WS", uri: "ws", label: "ws", is_reliable: true },
            Self::Wss => TransportProperties { via: "WSS", uri: "ws", label: "wss", is_reliable: true },
        }
    }

    /// The name as in a Via header (RFC 3261 section 18).
    pub const fn name(self) -> &'static str {
        self.properties().via
    }

    /// The name as in the `transport` parameter of a URI.
    pub const fn uri_name(self) -> &'static str {
        self.properties().uri
    }

    /// The name in metric labels.
    pub const fn label(self) -> &'static str {
        self.properties().label
    }

    /// Whether delivery is reliable, so that transactions need not retransmit.
    pub const fn is_reliable(self) -> bool {
        self.properties().is_reliable
    }
}

impl fmt::Display for Transport {
    fn fmt(&self, out: &mut fmt::Formatter<'_>) -> fmt::Result {
        out.write_str(self.name())
    }
}
