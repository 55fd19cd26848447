//! Converts between the transport types of the `state` and `sip` crates.

use tandem_sip as sip;
use tandem_state as state;

pub fn to_sip(transport: state::Transport) -> sip::Transport {
    match transport {
        state::Transport::Udp => sip::Transport::Udp,
        state::Transport::Tcp => sip::Transport::Tcp,
        state::Transport::Tls => sip::Transport::Tls,
        state::Transport::Ws => sip::Transport::Ws,
        state::Transport::Wss => sip::Transport::Wss,
    }
}

pub fn to_state(transport: sip::Transport) -> state::Transport {
    match transport {
        sip::Transport::Udp => state::Transport::Udp,
        sip::Transport::Tcp => state::Transport::Tcp,
        sip::Transport::Tls => state::Transport::Tls,
        sip::Transport::Ws => state::Transport::Ws,
        sip::Transport::Wss => state::Transport::Wss,
    }
}
