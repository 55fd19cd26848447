//! The log and SIP know the same transports, each by its own type.

use tandem_sip as sip;
use tandem_state as state;

/// What SIP knows of a flow's transport.
pub fn in_sip(transport: state::Transport) -> sip::Transport {
    match transport {
        state::Transport::Udp => sip::Transport::Udp,
        state::Transport::Tcp => sip::Transport::Tcp,
        state::Transport::Tls => sip::Transport::Tls,
        state::Transport::Ws => sip::Transport::Ws,
        state::Transport::Wss => sip::Transport::Wss,
    }
}

/// What the log calls it.
pub fn in_log(transport: sip::Transport) -> state::Transport {
    match transport {
        sip::Transport::Udp => state::Transport::Udp,
        sip::Transport::Tcp => state::Transport::Tcp,
        sip::Transport::Tls => state::Transport::Tls,
        sip::Transport::Ws => state::Transport::Ws,
        sip::Transport::Wss => state::Transport::Wss,
    }
}
