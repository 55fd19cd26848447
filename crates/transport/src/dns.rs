//! Locates SIP servers (RFC 3263) through NAPTR, SRV and address records, in the domain's order of preference.

pub mod last_known;

use std::net::{IpAddr, SocketAddr};

use hickory_resolver::TokioResolver;
use hickory_resolver::net::NetError;
use hickory_resolver::proto::rr::rdata::{NAPTR, SRV};
use hickory_resolver::proto::rr::{RData, RecordType};
use tandem_sip::Transport;

/// A SIP host to resolve.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord)]
pub struct SipHostQuery {
    /// The domain name.
    pub host: String,
    /// With an explicit port, NAPTR and SRV lookups are skipped.
    pub port: Option<u16>,
    /// Without an explicit transport, the domain's NAPTR records decide.
    pub transport: Option<Transport>,
}

/// The transport and address of a SIP server.
pub type SipServerAddress = (Transport, SocketAddr);

/// The reason why resolution failed.
#[derive(Debug, thiserror::Error)]
pub enum DnsError {
    /// /etc/resolv.conf cannot be read, or no name server responds.
    #[error("the DNS lookup failed: {0}")]
    LookupFailed(NetError),
    /// The lookup succeeded but found no address.
    #[error("the host name has no address in DNS")]
    NoAddress,
}

/// The default SIP port.
const PORT: u16 = 5060;
/// The default port for SIP over TLS.
const TLS_PORT: u16 = 5061;
/// Maximum number of targets returned for each address family.
const TARGETS_MAX: usize = 8;
/// The supported transports in default order of preference, with their NAPTR service and SRV prefix.
const SERVICES: [(Transport, &str, &str); 3] = [
    (Transport::Udp, "SIP+D2U", "_sip._udp"),
    (Transport::Tcp, "SIP+D2T", "_sip._tcp"),
    (Transport::Tls, "SIPS+D2T", "_sips._tcp"),
];

/// A DNS resolver that caches records for their TTL.
#[derive(Clone)]
pub struct SipResolver(TokioResolver);

impl SipResolver {
    /// Creates a resolver from the current /etc/resolv.conf and /etc/hosts.
    pub fn from_system_config() -> Result<SipResolver, DnsError> {
        let builder = TokioResolver::builder_tokio().map_err(DnsError::LookupFailed)?;
        builder.build().map(SipResolver).map_err(DnsError::LookupFailed)
    }

    /// Resolves a host to its targets, in the order to try them. `random_below(n)` returns a random number below `n`.
    pub async fn locate(
        &self,
        query: &SipHostQuery,
        mut random_below: impl FnMut(u32) -> u32,
    ) -> Result<Vec<SipServerAddress>, DnsError> {
        let transport = query.transport.unwrap_or(Transport::Udp);
        let (mut targets, mut last_error) = (Vec::new(), None);
        if query.port.is_none() {
            for (transport, service) in self.services(query).await? {
                let servers = self.records(&service, RecordType::SRV, srv).await?;
                for server in by_weight(servers, &mut random_below) {
                    // A failed lookup for one server must not hide the others.
                    match self.addresses(&server.target.to_string()).await {
                        Ok(found) => {
                            targets.extend(found.map(|ip| (transport, SocketAddr::new(ip, server.port))));
                        }
                        Err(error) => last_error = Some(error),
                    }
                }
            }
        }
        if let Some(error) = last_error.filter(|_| targets.is_empty()) {
            return Err(error);
        }
        if targets.is_empty() {
            let usual = if transport == Transport::Tls { TLS_PORT } else { PORT };
            let port = query.port.unwrap_or(usual);
            let addresses = self.addresses(&query.host).await?;
            targets.extend(addresses.map(|ip| (transport, SocketAddr::new(ip, port))));
        }
        limit_each_family(&mut targets);
        if targets.is_empty() { Err(DnsError::NoAddress) } else { Ok(targets) }
    }

    /// The SRV names to look up, in NAPTR order, or in the default order if there are no NAPTR records.
    async fn services(&self, query: &SipHostQuery) -> Result<Vec<(Transport, String)>, DnsError> {
        let host = query.host.trim_end_matches('.');
        // TLS is used only if it was requested.
        let is_wanted = |candidate: Transport| {
            query.transport.map_or(candidate != Transport::Tls, |wanted| candidate == wanted)
        };
        let known = SERVICES.iter().filter(|(transport, ..)| is_wanted(*transport));
        let usual = || {
            known.clone().map(|(transport, _, prefix)| (*transport, format!("{prefix}.{host}."))).collect()
        };
        if query.transport.is_some() {
            return Ok(usual());
        }
        let mut preferred = self.records(host, RecordType::NAPTR, naptr).await?;
        preferred.sort_by_key(|record| (record.order, record.preference));
        let named = |record: &NAPTR| {
            let (transport, ..) = known
                .clone()
                .find(|(_, service, _)| record.services.eq_ignore_ascii_case(service.as_bytes()))?;
            record.flags.eq_ignore_ascii_case(b"s").then(|| (*transport, record.replacement.to_string()))
        };
        let preferred: Vec<(Transport, String)> = preferred.iter().filter_map(named).collect();
        Ok(if preferred.is_empty() { usual() } else { preferred })
    }

    /// IPv4 comes first, because carriers that authenticate by source address mostly know only that one.
    async fn addresses(&self, host: &str) -> Result<impl Iterator<Item = IpAddr> + use<>, DnsError> {
        match self.0.lookup_ip(host).await {
            Ok(found) => {
                let mut found: Vec<IpAddr> = found.iter().collect();
                found.sort_by_key(IpAddr::is_ipv6);
                Ok(found.into_iter())
            }
            Err(error) if error.is_no_records_found() => Ok(Vec::new().into_iter()),
            Err(error) => Err(DnsError::LookupFailed(error)),
        }
    }

    /// Looks up records of one type. A name without such records yields an empty list.
    async fn records<T>(
        &self,
        name: &str,
        kind: RecordType,
        read: fn(&RData) -> Option<T>,
    ) -> Result<Vec<T>, DnsError> {
        match self.0.lookup(name, kind).await {
            Ok(found) => Ok(found.answers().iter().filter_map(|record| read(&record.data)).collect()),
            Err(error) if error.is_no_records_found() => Ok(Vec::new()),
            Err(error) => Err(DnsError::LookupFailed(error)),
        }
    }
}

/// A node may have only one family, whose targets the other's must not displace.
fn limit_each_family(targets: &mut Vec<SipServerAddress>) {
    let (mut ipv4, mut ipv6) = (0, 0);
    targets.retain(|(_, address)| {
        let count = if address.is_ipv4() { &mut ipv4 } else { &mut ipv6 };
        *count += 1;
        *count <= TARGETS_MAX
    });
}

/// A target of `.` means that the service is not available (RFC 2782).
fn srv(data: &RData) -> Option<SRV> {
    let RData::SRV(srv) = data else { return None };
    (!srv.target.is_root()).then(|| srv.clone())
}

fn naptr(data: &RData) -> Option<NAPTR> {
    let RData::NAPTR(naptr) = data else { return None };
    Some(naptr.clone())
}

/// Orders by priority, and within one priority by weighted random selection (RFC 2782).
fn by_weight(mut servers: Vec<SRV>, random_below: &mut impl FnMut(u32) -> u32) -> Vec<SRV> {
    // Records with weight 0 come first, which gives them a small chance of selection.
    servers.sort_by_key(|server| (server.priority, server.weight));
    let mut ordered = Vec::with_capacity(servers.len());
    while let Some(first) = servers.first() {
        let priority = first.priority;
        let equal = || servers.iter().take_while(|server| server.priority == priority);
        let sum: u32 = equal().map(|server| u32::from(server.weight)).sum();
        let roll = random_below(sum.saturating_add(1));
        let mut so_far = 0;
        let chosen = equal().position(|server| {
            so_far += u32::from(server.weight);
            so_far >= roll
        });
        ordered.push(servers.remove(chosen.unwrap_or(0)));
    }
    ordered
}

#[cfg(test)]
mod tests {
    use super::*;

    fn server(priority: u16, weight: u16, port: u16) -> SRV {
        SRV::new(priority, weight, port, "a.example.".parse().unwrap())
    }

    fn ports(servers: Vec<SRV>, mut random_below: impl FnMut(u32) -> u32) -> Vec<u16> {
        by_weight(servers, &mut random_below).iter().map(|server| server.port).collect()
    }

    #[test]
    fn priority_comes_first_and_weight_decides_among_equals() {
        let servers = || vec![server(20, 0, 1), server(10, 1, 2), server(10, 3, 3), server(10, 0, 4)];
        assert_eq!(ports(servers(), |_| 0), [4, 2, 3, 1]);
        assert_eq!(ports(servers(), |below| below - 1), [3, 2, 4, 1]);
        let mut roll = 0;
        let firsts = (0..5).map(|_| {
            roll += 1;
            let mut is_first = true;
            ports(servers(), |_| if std::mem::take(&mut is_first) { roll - 1 } else { 0 })[0]
        });
        assert_eq!(
            firsts.collect::<Vec<u16>>(),
            [4, 2, 3, 3, 3],
            "selection is 1:3 by weight, plus one chance for weight 0"
        );
    }

    #[test]
    fn many_ipv4_targets_leave_room_for_ipv6() {
        let at = |text: &str| (Transport::Udp, text.parse::<SocketAddr>().unwrap());
        let mut targets = vec![at("192.0.2.1:5060"); 20];
        targets.push(at("[2001:db8::1]:5060"));
        limit_each_family(&mut targets);
        assert_eq!((targets.len(), targets.last()), (TARGETS_MAX + 1, Some(&at("[2001:db8::1]:5060"))));
    }
}
