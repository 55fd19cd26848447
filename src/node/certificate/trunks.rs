//! The client certificate of each trunk, and the warnings of `tandem doctor` about it.

use std::collections::HashMap;
use std::sync::Arc;

use rustls::sign::CertifiedKey;
use tandem_actors::ClientCertificate;
use tandem_integrations::acme::is_for_servers_only;
use tandem_state::config::{ClientCertificateChoice, Trunk};
use tandem_state::{State, TenantId, Transport};

use super::choice::parse;

pub(super) const ADVICE: &str =
    "set the trunk's client_certificate, or tls.client_certificate: docs/operations/certificates.md";
const FAULTS_MAX: usize = 5;

/// Puts the trunks' choices into use, and returns their faults. Among trunks with the same host, the first decides.
pub(super) fn follow(view: &State, client: &ClientCertificate) -> Vec<String> {
    let (mut by_host, mut faults) = (HashMap::new(), Vec::new());
    for trunk in view.all_of::<Trunk>(TenantId::PROVIDER) {
        let chosen = match trunk.client_certificate_choice() {
            None | Some(ClientCertificateChoice::Node) => continue,
            Some(ClientCertificateChoice::None) => None,
            Some(ClientCertificateChoice::Named(name)) => issued(view, name).or_else(|| {
                faults.push(format!("trunk {} presents no certificate: {name} has no valid one", trunk.name));
                None
            }),
        };
        for proxy in trunk.proxies() {
            by_host.entry(proxy.host.to_ascii_lowercase()).or_insert_with(|| chosen.clone());
        }
    }
    client.set_exceptions(by_host);
    let doubtful = view.all_of::<Trunk>(TenantId::PROVIDER).filter(|trunk| may_be_refused(trunk, client));
    let warning = |trunk: &Trunk| {
        format!(
            "the carrier of trunk {} may refuse this node's certificate, which is for servers only",
            trunk.name
        )
    };
    faults.into_iter().chain(doubtful.map(warning)).take(FAULTS_MAX).collect()
}

fn issued(view: &State, name: &str) -> Option<Arc<CertifiedKey>> {
    let mut all = view.certificates.by_name().iter();
    let (_, row) = all.find(|(key, _)| key.1 == name && view.certificates.is_wanted(&view.nodes, key))?;
    parse(row.valid(view.time)?)
}

/// An operator who has chosen a certificate knows the carrier.
fn may_be_refused(trunk: &Trunk, client: &ClientCertificate) -> bool {
    let presented = || {
        let proxy = trunk.proxies().find(|proxy| proxy.transport == Some(Transport::Tls))?;
        client.select(proxy.host)?.cert.first().map(|own| is_for_servers_only(own))
    };
    trunk.client_certificate_choice().is_none() && presented() == Some(true)
}

#[cfg(test)]
mod tests {
    use rcgen::ExtendedKeyUsagePurpose::{ClientAuth, ServerAuth};
    use tandem_state::certificates::IssuedCertificate;
    use tandem_state::config::Secret;

    use super::*;

    fn node_with(purposes: Vec<rcgen::ExtendedKeyUsagePurpose>) -> ClientCertificate {
        let key = rcgen::KeyPair::generate().unwrap();
        let mut params = rcgen::CertificateParams::new(vec!["n1.example".to_owned()]).unwrap();
        params.extended_key_usages = purposes;
        let (chain, key) = (params.self_signed(&key).unwrap().pem(), Secret(key.serialize_pem()));
        let client = ClientCertificate::default();
        client.store(parse(&IssuedCertificate { chain, key, ..IssuedCertificate::default() }));
        client
    }

    #[test]
    fn only_a_certificate_for_servers_on_a_tls_trunk_without_a_choice_is_doubtful() {
        let trunk = |proxy: &str, choice: Option<&str>| Trunk {
            proxy: proxy.into(),
            client_certificate: choice.map(Into::into),
            ..Trunk::default()
        };
        let (server, tls) = (node_with(vec![ServerAuth]), trunk("sips:a.example", None));
        assert!(may_be_refused(&tls, &server));
        assert!(!may_be_refused(&trunk("sip:a.example", None), &server));
        assert!(!may_be_refused(&trunk("sips:a.example", Some("node")), &server));
        for other in
            [node_with(vec![ServerAuth, ClientAuth]), node_with(Vec::new()), ClientCertificate::default()]
        {
            assert!(!may_be_refused(&tls, &other));
        }
    }
}
