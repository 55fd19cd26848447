//! `tandem token create`, `list`, `revoke`.

use serde_json::json;
use tandem_api::List;
use tandem_api::views::{NewTokenView, TokenView};

use crate::cli::{Format, TokenScope};
use crate::client::{Client, segment};
use crate::output::{print, progress, show, table};

/// Stands in for the role of a token that only fetches phones' configurations.
const PROVISIONING: &str = "provisioning";

pub(super) async fn create(
    client: Client,
    rights: TokenScope,
    id: Option<String>,
    format: Format,
) -> anyhow::Result<()> {
    let TokenScope { tenant, role, user, device, provisioning } = rights;
    let once = user.is_some() || device.is_some();
    let mut body =
        json!({ "tenant": tenant, "role": role, "user": user, "device": device, "id": id, "once": once });
    // A node of an earlier release refuses the field.
    if provisioning && let Some(fields) = body.as_object_mut() {
        fields.insert("provisioning".to_owned(), true.into());
    }
    let made: NewTokenView = client.post("/v1/tokens", &[], &body).await?;
    if format == Format::Table {
        let rights =
            if provisioning || device.is_some() { PROVISIONING.to_owned() } else { made.role.to_string() };
        progress(&format!("token {} ({rights}); it is not shown again:", made.id));
    }
    show(format, &made, |made| made.url.as_ref().unwrap_or(&made.token).clone() + "\n")
}

pub(super) async fn list(client: Client, format: Format) -> anyhow::Result<()> {
    let tokens: List<TokenView> = client.list("/v1/tokens", &[], usize::MAX).await?;
    show(format, &tokens, |tokens| {
        let rows = tokens.items.iter().cloned();
        table(
            ["TOKEN", "ROLE", "TENANT", "CREATED"],
            rows.map(|token| {
                let rights =
                    if token.provisioning { PROVISIONING.to_owned() } else { token.role.to_string() };
                [token.id, rights, token.tenant.unwrap_or_default(), token.created]
            }),
        )
    })
}

pub(super) async fn revoke(client: Client, id: String) -> anyhow::Result<()> {
    client.delete(&format!("/v1/tokens/{}", segment(&id))).await?;
    print(&format!("{id} is revoked\n"))
}
