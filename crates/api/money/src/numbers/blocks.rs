//! Assigns a block of DIDs to a tenant.

use serde::Deserialize;
use serde_json::{Map, json};
use tandem_api_core::api::{Api, Shared};
use tandem_api_core::change::JsonRequest;
use tandem_api_core::problem::Problem;
use tandem_api_core::query::Path;
use tandem_api_core::resources::{granted_did, if_all_unchanged, patched, until_settled};
use tandem_api_core::response::NoContent;
use tandem_api_core::route_table::{Access, BodyLimit, ListKind, RouteTable, handler};
use tandem_api_core::session::Session;
use tandem_api_core::warnings::{self, Warned};
use tandem_api_core::workers::blocking;
use tandem_state::command::IdempotencyKey;
use tandem_state::commerce::NumberState;
use tandem_state::config::{ConfigChange, Kind, NumberTarget, check_e164};
use tandem_state::{TenantId, message};
use utoipa::ToSchema;

/// Calls wait while the command is applied.
const BLOCK_MAX: u64 = 1_000;

pub(super) fn add_to(table: &mut RouteTable) {
    table.route(handler!(assign), Access::RESELLER, BodyLimit::JSON, ListKind::No);
}

/// Consecutive DIDs with one destination.
#[derive(Debug, Clone, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
struct NumberBlockBody {
    /// First number. In E.164 form. Example: `"+442079460100"`.
    first: String,
    /// Last number. It has as many digits as the first. A block has up to 1,000 numbers. Example: `"+442079460119"`.
    last: String,
    /// Destination. It receives the calls of all the numbers. A customer's PBX is an extension.
    to: NumberTarget,
    /// Product. The product whose monthly fee the tenant pays for each number. Only an operator can set it. If omitted,
    /// a new number is free, and any other keeps its product. Example: `"uk-did"`.
    #[serde(default)]
    product: Option<String>,
}

impl NumberBlockBody {
    fn numbers(&self) -> Result<Vec<String>, Problem> {
        check_e164("first", &self.first)?;
        check_e164("last", &self.last)?;
        let ends = self.first.parse::<u64>().ok().zip(self.last.parse::<u64>().ok());
        let Some((first, last)) =
            ends.filter(|(first, last)| first <= last && self.first.len() == self.last.len())
        else {
            return Err(Problem::invalid(
                "last",
                "last must have as many digits as first, and not come before it",
            ));
        };
        if last - first >= BLOCK_MAX {
            let why = message!(at_most(most = BLOCK_MAX), "a block has at most {most} numbers");
            return Err(Problem::invalid("last", why));
        }
        let digits = self.first.len() - 1;
        Ok((first..=last).map(|number| format!("+{number:0digits$}")).collect())
    }

    fn changes(&self, session: &Session, tenant: &str) -> Result<Vec<ConfigChange>, Problem> {
        let ((id, _), mut changes) = (session.tenant(tenant)?, Vec::new());
        let mut fields = Map::from_iter([("to".to_owned(), json!(self.to))]);
        fields.extend(self.product.iter().map(|product| ("product".to_owned(), json!(product))));
        for number in self.numbers()? {
            if let Some(stored) = session.view.config().get(Kind::Number, id, &number) {
                changes.extend(patched(session, tenant, stored, fields.clone())?.1);
            } else {
                changes.extend(granted_did(session, tenant, &number, fields.clone())?);
                check_free(session, id, &number)?;
            }
        }
        Ok(changes)
    }
}

/// An operator may assign such a number by itself, but would not notice it in a block.
fn check_free(session: &Session, tenant: TenantId, number: &str) -> Result<(), Problem> {
    let view = &*session.view;
    let why = match view.numbers.inventory_entry(view, number).map(|entry| (entry.state, entry.tenant)) {
        Some((NumberState::Aging, former)) if former != Some(tenant) => {
            "is ageing after another tenant had it"
        }
        Some((NumberState::PortedOut, _)) => "is ported out",
        _ => return Ok(()),
    };
    Err(Problem::conflict(format!("{number} {why}; assign the numbers before and after it")))
}

/// Assign a block of DIDs
///
/// Gives the tenant all the numbers with one destination, or none of them. Those that it has already keep their other
/// settings. Fails with 409 if another tenant has one, or if one is ageing or ported out. A reseller can move its own
/// tenant's DIDs to a customer, and back.
#[utoipa::path(post, path = "/v1/tenants/{tenant}/number-blocks", tag = "numbers",
    params(("tenant" = String, Path)), request_body = NumberBlockBody,
    responses((status = 204, description = "The numbers are assigned")))]
async fn assign(
    api: Shared,
    Path(tenant): Path<String>,
    JsonRequest { mut session, key, body }: JsonRequest<NumberBlockBody>,
) -> Result<Warned<NoContent>, Problem> {
    session.view = api.consistent_view().await?;
    until_settled(&api, session, |session| attempt(&api, session, key.clone(), tenant.clone(), body.clone()))
        .await
}

async fn attempt(
    api: &Api,
    session: Session,
    key: Option<IdempotencyKey>,
    tenant: String,
    body: NumberBlockBody,
) -> Result<Warned<NoContent>, Problem> {
    let own = session.clone();
    let changes = blocking(move || body.changes(&own, &tenant)).await??;
    let done = warnings::configure(api, &session, key, if_all_unchanged(&session.view, changes)).await?;
    Ok(done.map(|position| NoContent { position }))
}
