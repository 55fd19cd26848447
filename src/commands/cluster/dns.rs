//! `tandem cluster dns`: the DNS records by which a tenant's phones find the nodes.

use tandem_api::PhoneFailoverView;

use crate::cli::Format;
use crate::client::Client;
use crate::output::show;

pub(in crate::commands) async fn dns(client: Client, domain: String, format: Format) -> anyhow::Result<()> {
    let failover: PhoneFailoverView =
        client.get("/v1/cluster/phone-failover", &[("domain", &domain)]).await?;
    show(format, &failover.dns_records, |records| records.join("\n") + "\n")
}
