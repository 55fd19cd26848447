//! `tandem certificates`, and its `add`, `renew` and `remove`.

use tandem_api::List;
use tandem_api::views::nodes::certificate::CertificateView;

use super::{scoped, with_client};
use crate::cli::Format;
use crate::cli::certificates::{CertificateName, CertificatesArgs, CertificatesCommand};
use crate::client::{Client, segment};
use crate::config::certificate_name;
use crate::failure::refused;
use crate::output::{print, show, table};

pub(super) fn run(CertificatesArgs { action, tenant, remote }: CertificatesArgs) -> anyhow::Result<()> {
    match action {
        None => with_client(&remote, |client| list(client, tenant, remote.format())),
        Some(CertificatesCommand::Add(of)) => with_client(&of.remote, |client| add(client, &of)),
        Some(CertificatesCommand::Renew(of)) => with_client(&of.remote, |client| renew(client, &of)),
        Some(CertificatesCommand::Remove(of)) => with_client(&of.remote, |client| remove(client, &of)),
    }
}

async fn list(client: Client, tenant: Option<String>, format: Format) -> anyhow::Result<()> {
    let all: List<CertificateView> =
        client.list(&scoped(tenant.as_deref(), "certificates"), &[], usize::MAX).await?;
    let row = |one: CertificateView| {
        [
            one.name,
            one.tenant.unwrap_or_default(),
            one.nodes.join(","),
            one.state.name().to_owned(),
            one.expires_at.unwrap_or_default(),
            one.next_order_at.unwrap_or_default(),
            one.last_error.unwrap_or_default(),
        ]
    };
    let head = ["NAME", "TENANT", "NODES", "STATE", "EXPIRES", "NEXT ORDER", "LAST ERROR"];
    show(format, &all, |all| match all.items.is_empty() {
        true => "the cluster orders no certificates; see [acme] in tandem.toml\n".to_owned(),
        false => table(head, all.items.iter().cloned().map(row)),
    })
}

async fn add(client: Client, of: &CertificateName) -> anyhow::Result<()> {
    let view: CertificateView = client.put(&path(of)?, &serde_json::json!({})).await?;
    ordered(of, &view, "a certificate")
}

async fn renew(client: Client, of: &CertificateName) -> anyhow::Result<()> {
    let view: CertificateView = client.post_empty(&format!("{}/renew", path(of)?)).await?;
    ordered(of, &view, "the renewal of the certificate")
}

async fn remove(client: Client, of: &CertificateName) -> anyhow::Result<()> {
    client.delete(&path(of)?).await?;
    print(&format!("removed the certificate for {}\n", name(of)?))
}

fn name(of: &CertificateName) -> anyhow::Result<String> {
    certificate_name(&of.name).map_err(|why| refused(why, ""))
}

fn path(of: &CertificateName) -> anyhow::Result<String> {
    Ok(scoped(of.tenant.as_deref(), &format!("certificates/{}", segment(&name(of)?))))
}

fn ordered(of: &CertificateName, view: &CertificateView, what: &str) -> anyhow::Result<()> {
    show(of.remote.format(), view, |view| {
        format!("requested {what} for {}; `tandem certificates` shows the result\n", view.name)
    })
}
