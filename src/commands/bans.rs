//! `tandem registrations --refused`, `tandem bans list`, `lift`.

use tandem_api::List;
use tandem_api::views::{AuthFailureView, BanView};

use crate::cli::Format;
use crate::client::{Client, segment};
use crate::output::{print, show, table};

pub(super) async fn failed_registrations(
    client: Client,
    tenant: Option<String>,
    format: Format,
) -> anyhow::Result<()> {
    let path = super::scoped(tenant.as_deref(), "registrations/refused");
    let refused: List<AuthFailureView> = client.list(&path, &[], usize::MAX).await?;
    show(format, &refused, |refused| {
        let row = |one: AuthFailureView| {
            let (tenant, count) = (one.tenant.unwrap_or_default(), one.count.to_string());
            [tenant, one.user, one.from, one.user_agent, one.node, count, one.last, one.advice]
        };
        let head = ["TENANT", "USER", "FROM", "USER AGENT", "NODE", "TIMES", "LAST", "WHAT TO DO"];
        match refused.items.is_empty() {
            true => "no failed registrations in the last 24 hours\n".to_owned(),
            false => table(head, refused.items.iter().cloned().map(row)),
        }
    })
}

pub(super) async fn bans(client: Client, format: Format) -> anyhow::Result<()> {
    let bans: List<BanView> = client.list("/v1/bans", &[], usize::MAX).await?;
    show(format, &bans, |bans| {
        let rows = bans.items.iter().cloned().map(|ban| [ban.address, ban.guesses.to_string(), ban.until]);
        match bans.items.is_empty() {
            true => "no host is banned\n".to_owned(),
            false => table(["ADDRESS", "GUESSES", "UNTIL"], rows),
        }
    })
}

pub(super) async fn lift(client: Client, address: String) -> anyhow::Result<()> {
    client.delete(&format!("/v1/bans/{}", segment(&address))).await?;
    print(&format!("{address} may ask again\n"))
}
