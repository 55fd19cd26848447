//! Tandem's Contact in a dialog.

use tandem_state::Transport;

use crate::endpoint::transport::to_sip;

/// Without the transport, a phone on TCP or TLS would send its next request over UDP. A peer whose own `target` is a
/// `sips:` URI must get one too (RFC 3261 sections 8.1.1.8 and 12.1.1), or PJSIP refuses the dialog.
pub(crate) fn of_dialog(
    user: impl std::fmt::Display,
    sent_by: &str,
    transport: Transport,
    target: &str,
) -> String {
    let is_sips = target.get(..5).is_some_and(|scheme| scheme.eq_ignore_ascii_case("sips:"));
    match transport {
        Transport::Udp => format!("<sip:{user}@{sent_by}>"),
        Transport::Tls if is_sips => format!("<sips:{user}@{sent_by}>"),
        other => format!("<sip:{user}@{sent_by};transport={}>", to_sip(other).uri_name()),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_sips_peer_on_tls_gets_a_sips_contact() {
        let over = |transport, target| of_dialog("a", "h", transport, target);
        assert_eq!(over(Transport::Tls, "SIPS:1@p"), "<sips:a@h>");
        assert_eq!(over(Transport::Tls, "sip:1@p"), "<sip:a@h;transport=tls>");
        assert_eq!(over(Transport::Udp, "sips:1@p"), "<sip:a@h>");
    }
}
