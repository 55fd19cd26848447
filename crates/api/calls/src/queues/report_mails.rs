//! The users who get the queue reports by e-mail.

use serde::{Deserialize, Serialize};
use tandem_api_core::api::Shared;
use tandem_api_core::change::{JsonRequest, WriteRequest, execute};
use tandem_api_core::freshness::ReadConsistency;
use tandem_api_core::lists::{Listed, Listing};
use tandem_api_core::page::List;
use tandem_api_core::problem::Problem;
use tandem_api_core::query::Path;
use tandem_api_core::response::NoContent;
use tandem_api_core::route_table::{Access, BodyLimit, ListKind, RouteTable, handler};
use tandem_api_core::session::Session;
use tandem_api_core::time::rfc3339;
use tandem_state::config::{Resource, User, UserRole};
use tandem_state::message;
use tandem_state::queues::{QueueAction, ReportPeriod};
use utoipa::ToSchema;

pub(super) fn add_to(table: &mut RouteTable) {
    table.route(handler!(list), Access::SUPERVISOR, BodyLimit::None, ListKind::Whole);
    table.route(handler!(put), Access::SUPERVISOR, BodyLimit::JSON, ListKind::No);
    table.route(handler!(remove), Access::SUPERVISOR, BodyLimit::None, ListKind::No);
}

/// A user's subscription to the queue reports.
#[derive(Debug, Serialize, ToSchema)]
struct ReportMailView {
    /// User. The recipient's address. Example: `"ann@example.com"`.
    user: String,
    /// Period. The time that each e-mail covers.
    every: ReportPeriod,
    /// Mailed until. The end of the last period that was mailed.
    #[schema(format = DateTime)]
    mailed_until: Option<String>,
}

/// The schedule of a mailed queue report.
#[derive(Debug, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
struct ReportMailBody {
    /// Period. The time that each e-mail covers.
    every: ReportPeriod,
}

fn may_manage(session: &Session, user: &str) -> bool {
    session.identity.role > UserRole::Supervisor || session.identity.email == user
}

/// List the mailed queue reports
///
/// Returns the users who get the reports by e-mail. Supervisors see only themselves.
#[utoipa::path(get, path = "/v1/tenants/{tenant}/report-mails", tag = "queues",
    params(("tenant" = String, Path), ReadConsistency), responses((status = 200, body = List<ReportMailView>)))]
async fn list(list: Listing, Path(tenant): Path<String>) -> Listed {
    list.read(move |session, _| {
        let (tenant, _) = session.tenant(&tenant)?;
        let own = session
            .view
            .queues
            .report_mails()
            .range((tenant, String::new())..)
            .take_while(|((of, _), _)| *of == tenant);
        let items =
            own.filter(|((_, user), _)| may_manage(session, user)).map(|((_, user), mail)| ReportMailView {
                user: user.clone(),
                every: mail.every,
                mailed_until: mail.mailed_until.map(rfc3339),
            });
        Ok(List { items: items.collect(), next_cursor: None })
    })
    .await
}

/// Mail the queue reports to a user
///
/// The user gets the last whole period at once, and each further one three hours after its end. The e-mail has CSV
/// files of the queues that the user may see. Supervisors can subscribe only themselves.
#[utoipa::path(put, path = "/v1/tenants/{tenant}/report-mails/{user}", tag = "queues",
    params(("tenant" = String, Path),
        ("user" = String, Path, description = "The user's address.", example = "ann@example.com")),
    request_body = ReportMailBody, responses((status = 204, description = "The user gets the reports")))]
async fn put(
    api: Shared,
    Path(path): Path<(String, String)>,
    JsonRequest { session, key, body }: JsonRequest<ReportMailBody>,
) -> Result<NoContent, Problem> {
    subscribe(api, path, WriteRequest { session, key }, Some(body.every)).await
}

/// Cancel a mailed queue report
///
/// The user gets no further report.
#[utoipa::path(delete, path = "/v1/tenants/{tenant}/report-mails/{user}", tag = "queues",
    params(("tenant" = String, Path),
        ("user" = String, Path, description = "The user's address.", example = "ann@example.com")),
    responses((status = 204, description = "The user gets no reports")))]
async fn remove(
    api: Shared,
    Path(path): Path<(String, String)>,
    request: WriteRequest,
) -> Result<NoContent, Problem> {
    subscribe(api, path, request, None).await
}

async fn subscribe(
    api: Shared,
    (tenant, user): (String, String),
    WriteRequest { session, key }: WriteRequest,
    every: Option<ReportPeriod>,
) -> Result<NoContent, Problem> {
    let ((tenant, _), user) = (session.tenant(&tenant)?, User::normalize_key(&user));
    if !may_manage(&session, &user) || session.view.find::<User>(tenant, &user).is_none() {
        return Err(Problem::not_found(format!("no user {user}")));
    }
    if every.is_some() && !tandem_api_core::password_link::has_mail_relay(&session.view) {
        return Err(Problem::conflict(message!(
            ask_provider,
            "your provider has no mail relay, so nothing can be mailed"
        )));
    }
    let done = execute(&api, &session, key, QueueAction::Subscribe(user, every).of(tenant)).await?;
    Ok(NoContent { position: done.position })
}
