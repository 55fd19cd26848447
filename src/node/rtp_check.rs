//! Makes `tandem doctor` report a private address in the SDP of a node that phones reach at a public one. That is the
//! usual mistake behind a cloud's 1:1 NAT.

use std::net::IpAddr;
use std::time::Duration;

use tandem_cluster::Cluster;
use tandem_transport::http::is_public;

/// The DNS record can change while the node runs.
const INTERVAL: Duration = Duration::from_secs(60);

pub(super) async fn serve(cluster: Cluster, sip_host: String, rtp: Vec<IpAddr>) {
    loop {
        // A name that does not resolve is the subject of another check.
        let found = tokio::net::lookup_host((sip_host.trim_matches(['[', ']']), 0)).await;
        let sip = found.into_iter().flatten().map(|address| address.ip());
        let advice = "set `rtp.advertise` to the node's public address, and restart the node";
        cluster.warn("RTP address", fault(sip, &rtp).into_iter(), advice);
        tokio::time::sleep(INTERVAL).await;
    }
}

/// A phone gets the RTP address of its own family, if the node has one.
fn fault(sip: impl Iterator<Item = IpAddr>, rtp: &[IpAddr]) -> Option<String> {
    let in_sdp = |sip: IpAddr| rtp.iter().find(|rtp| rtp.is_ipv4() == sip.is_ipv4()).or(rtp.first()).copied();
    let mut pairs = sip.filter_map(|sip| Some((sip, in_sdp(sip)?)));
    let (public, rtp) = pairs.find(|(sip, rtp)| is_public(*sip) && !is_public(*rtp))?;
    Some(format!(
        "sip.advertise is public ({public}), but the SDP has the private address {rtp}: calls are silent"
    ))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_a_private_rtp_address_beside_a_public_sip_address_is_a_fault() {
        let (public, private) = (IpAddr::from([192, 0, 1, 1]), IpAddr::from([10, 0, 0, 1]));
        let cases = [(public, private), (public, public), (private, private), (private, public)];
        assert_eq!(
            cases.map(|(sip, rtp)| fault([sip].into_iter(), &[rtp]).is_some()),
            [true, false, false, false]
        );
    }

    #[test]
    fn each_family_is_compared_with_its_own_rtp_address() {
        let both: [IpAddr; 2] = ["10.0.0.1", "2a00::1"].map(|address| address.parse().unwrap());
        assert_eq!(fault(both.into_iter(), &both), None);
        assert!(fault(both.into_iter(), &both[..1]).is_some());
    }
}
