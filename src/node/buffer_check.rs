//! Makes `tandem doctor` report a kernel that caps the receive buffer of the SIP sockets without an error.

use tandem_cluster::Cluster;
use tandem_transport::sip::Limits;

pub(super) async fn serve(cluster: Cluster) {
    let wanted = Limits::default().receive_buffer_octets;
    let advice = format!(
        "set net.core.rmem_max = {wanted} in /etc/sysctl.d, as the package does, and restart the node"
    );
    // The sockets keep the size that they got at the start.
    let fault = tokio::fs::read_to_string("/proc/sys/net/core/rmem_max")
        .await
        .ok()
        .and_then(|max| fault(&max, wanted));
    cluster.warn("receive buffer", fault.into_iter(), &advice);
    std::future::pending().await
}

fn fault(rmem_max: &str, wanted: usize) -> Option<String> {
    let max: usize = rmem_max.trim().parse().ok().filter(|max| *max < wanted)?;
    Some(format!(
        "net.core.rmem_max is {max}, so a burst of SIP over UDP is dropped; a lost INVITE costs 500 ms"
    ))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_kernels_default_is_too_small_and_the_packages_value_is_enough() {
        let wanted = Limits::default().receive_buffer_octets;
        assert!(fault("212992\n", wanted).is_some_and(|fault| fault.contains("is 212992")));
        let packaged = include_str!("../../deploy/debian/tandem.sysctl").rsplit('=').next().unwrap();
        assert_eq!((packaged.trim().parse(), fault(packaged, wanted)), (Ok(wanted), None));
    }
}
