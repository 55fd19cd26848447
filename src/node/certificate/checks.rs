//! The warnings of `tandem doctor` about this node's certificates. Failed and overdue orders are alerts.

use rustls::SignatureAlgorithm;
use tandem_cluster::Cluster;
use tandem_state::certificates::AcmeSettings;
use tandem_state::config::Trunk;
use tandem_state::{Role, State, TenantId};

use super::choice::Presented;

pub(super) fn report(
    cluster: &Cluster,
    view: &State,
    settings: Option<&AcmeSettings>,
    presented: Option<&Presented>,
) {
    let faults = settings.map(|own| acme_faults(view, own)).unwrap_or_default();
    let todo = "see `tandem certificates`, and docs/operations/certificates.md";
    cluster.warn("ACME certificates", faults.into_iter(), todo);

    let presented = presented.filter(|_| cluster.role() == Role::Full);
    let faults = presented.map(|presented| teams_faults(view, presented)).unwrap_or_default();
    let todo = "give [tls] an RSA certificate, or set acme.rsa: docs/guide/microsoft.md";
    cluster.warn("Teams certificate", faults.into_iter(), todo);
}

fn acme_faults(view: &State, own: &AcmeSettings) -> Vec<String> {
    let is_missing = |name: &&String| {
        let row = view.certificates.by_name().get(&(TenantId::PROVIDER, (*name).clone()));
        row.and_then(|row| row.valid(view.time)).is_none()
    };
    let missing = own.names.iter().filter(is_missing).map(|name| format!("{name} has no valid certificate"));
    let other = view.certificates.settings(&view.nodes).filter(|used| used.directory != own.directory);
    let other = other.map(|used| format!("another node has set acme.directory to {}", used.directory));
    missing.chain(other).collect()
}

/// Teams Direct Routing offers only cipher suites with RSA authentication.
fn teams_faults(view: &State, presented: &Presented) -> Vec<String> {
    let names = view.all_of::<Trunk>(TenantId::PROVIDER).filter_map(|trunk| trunk.teams.as_deref());
    let is_rsa =
        |name: &str| presented.select(name).is_some_and(|own| own.key.algorithm() == SignatureAlgorithm::RSA);
    let wrong = names.map(|teams| &teams.fqdn).filter(|name| !is_rsa(name));
    wrong
        .take(5)
        .map(|name| format!("Teams cannot connect to {name}: its certificate has no RSA key"))
        .collect()
}
