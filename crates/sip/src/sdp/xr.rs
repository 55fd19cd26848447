//! The `a=rtcp-xr` attribute (RFC 3611 section 5.1).

use super::Sdp;
use super::media::Attribute;
use super::relay::main_line;

const NAME: &str = "rtcp-xr";

/// Asks for VoIP metrics in our SDP if a party's SDP has extended reports. RTCP ends at the relay, so the reports need
/// no support from the other party. The relay uses no other block, and Linphone omits the metrics if it is asked for
/// all that it offers.
pub(super) fn request_metrics(ours: &mut Sdp, theirs: &Sdp) {
    if !has_attribute(theirs) || has_attribute(ours) {
        return;
    }
    let line = main_line(ours).and_then(|at| ours.media.get_mut(at));
    if let Some(line) = line.filter(|line| !line.is_fax()) {
        line.attributes.push(Attribute::new(NAME, "voip-metrics"));
    }
}

fn has_attribute(sdp: &Sdp) -> bool {
    let of_audio = sdp.media.iter().filter(|line| line.kind == "audio").flat_map(|line| &line.attributes);
    sdp.attributes.iter().chain(of_audio).any(|attribute| attribute.name == NAME)
}

#[cfg(test)]
mod tests {
    use super::super::relay::{LocalMedia, align_answer, rewrite};
    use super::*;

    fn sdp([session, media]: [&str; 2]) -> Sdp {
        let head = "v=0\r\no=- 1 1 IN IP4 192.0.2.1\r\ns=-\r\nc=IN IP4 192.0.2.1\r\nt=0 0\r\n";
        Sdp::parse(&format!("{head}{session}m=audio 4000 RTP/AVP 8\r\n{media}")).unwrap()
    }

    #[test]
    fn a_relayed_sdp_asks_for_voip_metrics_alone() {
        let ours = LocalMedia { session_id: 1, version: 1, address: "192.0.2.1", ports: &[Some(4000)] };
        let relayed = rewrite(&sdp(["a=rtcp-xr:rcvr-rtt=all:10000 voip-metrics\r\n", ""]), &ours).to_string();
        assert!(
            relayed.ends_with("a=rtcp-xr:voip-metrics\r\n") && !relayed.contains("rcvr-rtt"),
            "{relayed}"
        );
    }

    #[test]
    fn an_answer_asks_for_voip_metrics_only_if_the_offer_has_extended_reports() {
        let (offered, asked) = ("a=rtcp-xr:rcvr-rtt=all voip-metrics\r\n", "a=rtcp-xr:voip-metrics\r\n");
        let answered = |answer, offer| align_answer(sdp(answer), &sdp(offer));
        assert_eq!(answered(["", ""], [offered, ""]), sdp(["", asked]));
        assert_eq!(answered(["", ""], ["", offered]), sdp(["", asked]));
        assert_eq!(answered([offered, ""], ["", offered]), sdp([offered, ""]));
        assert_eq!(answered(["", ""], ["", ""]), sdp(["", ""]));
    }
}
