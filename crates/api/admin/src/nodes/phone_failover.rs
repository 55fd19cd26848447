//! How the phones would fare if a site were lost, and the DNS records that lead them to the other site.

use std::collections::{BTreeMap, BTreeSet};
use std::net::IpAddr;

use serde::{Deserialize, Serialize};
use tandem_api_core::problem::Problem;
use tandem_api_core::query::Query;
use tandem_api_core::response::JsonResponse;
use tandem_api_core::route_table::{Access, BodyLimit, ListKind, RouteTable, handler};
use tandem_api_core::session::Session;
use tandem_api_core::sip_servers::{has_third_site, listener, nodes_across_sites};
use tandem_cluster::{Finding, Level};
use tandem_state::{Binding, NodeRecord, State, Transport};
use utoipa::{IntoParams, ToSchema};

const CHECK: &str = "phone failover";

pub(crate) fn add_to(table: &mut RouteTable) {
    table.route(handler!(phone_failover), Access::OPERATOR, BodyLimit::None, ListKind::No);
}

/// The phones of each site, and the DNS records of a domain.
#[derive(Debug, Serialize, Deserialize, ToSchema)]
pub struct PhoneFailoverView {
    /// Sites. The sites that have full nodes.
    pub sites: Vec<SitePhonesView>,
    /// DNS records. The lines of a zone file for `domain`. Empty without that parameter.
    /// Example: `["_sip._udp.acme.example. 30 IN SRV 10 0 5060 n1.sip.example.net."]`.
    pub dns_records: Vec<String>,
}

/// The phones that are registered at one site.
#[derive(Debug, Serialize, Deserialize, ToSchema)]
pub struct SitePhonesView {
    /// Site. The site's name. Example: `"east"`.
    pub site: String,
    /// Phones. The phones with a registration at this site. Example: `420`.
    pub phones: u64,
    /// Phones with a second flow. Those of them that are also registered at another site, so that they keep their
    /// calls when this site is lost. Example: `380`.
    pub with_second_flow: u64,
}

#[derive(Debug, Deserialize, IntoParams)]
#[into_params(parameter_in = Query)]
pub(crate) struct DomainQuery {
    /// The SIP domain whose DNS records are returned.
    #[param(example = "acme.example")]
    domain: Option<String>,
}

/// Get the phones' failover
///
/// Returns how many phones of each site are also registered at another one. With `domain`, it adds the DNS records by
/// which phones find the nodes: the priorities alternate between the sites, and nodes that are down come last.
#[utoipa::path(get, path = "/v1/cluster/phone-failover", tag = "cluster", params(DomainQuery),
    responses((status = 200, body = PhoneFailoverView)))]
pub(crate) async fn phone_failover(
    session: Session,
    Query(query): Query<DomainQuery>,
) -> Result<JsonResponse<PhoneFailoverView>, Problem> {
    let domain = query.domain.map(|domain| domain.trim_end_matches('.').to_ascii_lowercase());
    if domain.as_deref().is_some_and(|domain| !is_domain(domain)) {
        return Err(Problem::bad_parameter("domain", "domain must be a DNS name, such as acme.example"));
    }
    let dns_records = domain.map(|domain| dns_records(&session.view, &domain)).unwrap_or_default();
    let view = session.view.clone();
    let sites = tandem_api_core::workers::blocking(move || sites(&view)).await?;
    Ok(session.respond(PhoneFailoverView { sites, dns_records }))
}

/// The check of `doctor`, in a cluster that has full nodes at two sites and can lose either.
pub(crate) async fn finding(session: &Session) -> Option<Finding> {
    let view = session.view.clone();
    let nodes = nodes_across_sites(&view, 0);
    let has_backup = |node: &NodeRecord| {
        nodes.iter().any(|other| other.site != node.site && listener(other).0 == listener(node).0)
    };
    if !has_third_site(&view)
        || nodes.iter().all(|node| nodes.first().is_some_and(|one| one.site == node.site))
    {
        return None;
    }
    if let Some(node) = nodes.iter().find(|node| !has_backup(node)) {
        let what = format!("phones that are provisioned for {} have no server at another site", node.name);
        let todo = "give the nodes of all sites the same transport for their first SIP address";
        return Some(Finding::bad(CHECK, Level::Warning, what, todo));
    }
    let shown =
        |site: SitePhonesView| format!("{} of {} at {}", site.with_second_flow, site.phones, site.site);
    let sites: Vec<String> =
        tandem_api_core::workers::blocking(move || sites(&view)).await.ok()?.into_iter().map(shown).collect();
    Some(Finding::ok(CHECK, format!("phones with a second flow: {}", sites.join(", "))))
}

/// Counts the phones of each site. It reads all bindings.
fn sites(view: &State) -> Vec<SitePhonesView> {
    let mut counts: BTreeMap<&str, (u64, u64)> =
        nodes_across_sites(view, 0).into_iter().map(|node| (node.site.as_str(), (0, 0))).collect();
    let bindings: Vec<&Binding> = view
        .registrations
        .bindings()
        .values()
        .filter(|binding| view.nodes.is_flow_up(&binding.spec.flow))
        .collect();
    let extensions =
        bindings.chunk_by(|a, b| (a.spec.tenant, &a.spec.number) == (b.spec.tenant, &b.spec.number));
    for bound in extensions {
        for (nth, phone) in bound.iter().enumerate() {
            if bound.iter().take(nth).any(|earlier| earlier.is_same_phone(phone)) {
                continue;
            }
            let flows = bound.iter().filter(|binding| binding.is_same_phone(phone));
            let sites: BTreeSet<&str> =
                flows.filter_map(|binding| view.nodes.site_of(&binding.spec.flow)).collect();
            for site in &sites {
                let (phones, with_second_flow) = counts.entry(site).or_default();
                *phones += 1;
                *with_second_flow += u64::from(sites.len() > 1);
            }
        }
    }
    let shown = |(site, (phones, with_second_flow)): (&str, _)| SitePhonesView {
        site: site.to_owned(),
        phones,
        with_second_flow,
    };
    counts.into_iter().map(shown).collect()
}

/// An SRV record for each full node, and address records for each that advertises no name. A phone waits for each
/// dead target, so no two neighbours share a site. The domain rotates the order, which spreads tenants over the nodes.
/// Nodes that are down come last, because some phones try only the first target.
fn dns_records(view: &State, domain: &str) -> Vec<String> {
    let mut nodes = nodes_across_sites(view, domain.bytes().map(usize::from).sum());
    nodes.sort_by_key(|node| view.nodes.is_down(node.id));
    let (mut services, mut addresses) = (Vec::new(), Vec::new());
    for (node, rank) in nodes.into_iter().zip(1..) {
        let mut target = node.sip_advertise.clone();
        for address in node.sip_addresses() {
            target = format!("{}.{domain}", node.name);
            addresses
                .push(format!("{target}. 30 IN {} {address}", if address.is_ipv4() { "A" } else { "AAAA" }));
        }
        let (transport, port) = listener(node);
        let service = match transport {
            Transport::Udp => "_sip._udp",
            Transport::Tcp | Transport::Ws => "_sip._tcp",
            Transport::Tls | Transport::Wss => "_sips._tcp",
        };
        services.push(format!("{service}.{domain}. 30 IN SRV {} 0 {port} {target}.", 10 * rank));
    }
    [services, addresses].concat()
}

fn is_domain(text: &str) -> bool {
    let is_label = |label: &str| {
        (1..=63).contains(&label.len()) && label.bytes().all(|b| b.is_ascii_alphanumeric() || b == b'-')
    };
    text.len() <= 253 && text.parse::<IpAddr>().is_err() && text.split('.').all(is_label)
}
