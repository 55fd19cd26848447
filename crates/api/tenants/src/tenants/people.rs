//! Adds people, from a form or from a table. A person is an extension with voicemail and a user, and can have a desk
//! phone, a DID and a location.

mod memberships;
mod plan;
mod removal;
mod welcome;

use serde::Deserialize;
use tandem_api_core::api::{Api, Shared};
use tandem_api_core::change::{JsonRequest, Upload, execute};
use tandem_api_core::problem::Problem;
use tandem_api_core::query::{Path, Query};
use tandem_api_core::resources::if_all_unchanged;
use tandem_api_core::response::JsonResponse;
use tandem_api_core::route_table::{Access, BodyLimit, ListKind, RouteTable, handler};
use tandem_api_core::session::Session;
use tandem_api_core::views::ImportColumnView;
use tandem_api_core::views::tenants::people::{AddedPersonView, NewPerson, PeopleImportView};
use tandem_api_core::workers::blocking;
use tandem_sheets::{ImportError, Limits, Mapping, people};
use tandem_state::command::IdempotencyKey;
use tandem_state::config::UserRole;
use tandem_state::{Message, TenantId, message};
use utoipa::IntoParams;

use self::plan::{Plan, Planner};
use self::welcome::Welcome;

/// The most rows of a file. The request makes the first try to send their welcome e-mails.
const PEOPLE_MAX: usize = 500;

pub(super) fn add_to(table: &mut RouteTable) {
    table.route(handler!(add), Access::TENANT_ADMIN, BodyLimit::JSON, ListKind::No);
    table.route(handler!(import), Access::TENANT_ADMIN, BodyLimit::Table, ListKind::No);
    removal::add_to(table);
}

/// Options for adding a person.
#[derive(Debug, Deserialize, IntoParams)]
#[into_params(parameter_in = Query)]
pub(crate) struct AddOptions {
    /// Send no welcome e-mail. You can invite the user later.
    #[serde(default)]
    no_mail: bool,
}

/// Add a person
///
/// Creates an extension with voicemail and a user, all or nothing, and sends the user a welcome e-mail with a link to
/// choose a password. It can also add a desk phone, route a DID and set a location. An existing extension is accepted
/// only if it has the same name or e-mail address, or neither.
#[utoipa::path(post, path = "/v1/tenants/{tenant}/people", tag = "users", params(("tenant" = String, Path), AddOptions),
    request_body = NewPerson, responses((status = 201, body = AddedPersonView)))]
pub(crate) async fn add(
    api: Shared,
    Path(name): Path<String>,
    Query(options): Query<AddOptions>,
    JsonRequest { mut session, key, body }: JsonRequest<NewPerson>,
) -> Result<JsonResponse<AddedPersonView>, Problem> {
    session.view = api.consistent_view().await?;
    let (tenant, plan) = plan_one(&session, &name, &body)?;
    let (position, mut people) = commit(&api, session, key, (tenant, plan), options.no_mail).await?;
    Ok(JsonResponse::created(position, people.pop().ok_or_else(Problem::internal)?))
}

fn plan_one(session: &Session, name: &str, person: &NewPerson) -> Result<(TenantId, Plan), Problem> {
    let mut planner = Planner::new(session, name)?;
    match planner.add(person).into_iter().next() {
        Some(fault) => Err(Problem::invalid(fault.field, fault.message())),
        None => planner.finish(),
    }
}

/// Options for an import of people.
#[derive(Debug, Deserialize, IntoParams)]
#[into_params(parameter_in = Query)]
pub(crate) struct PeopleImportOptions {
    /// Report how the file is understood, without importing.
    #[serde(default)]
    dry_run: bool,
    /// Send no welcome e-mails. You can invite the users later.
    #[serde(default)]
    no_mail: bool,
    /// Comma-separated mappings of a field to a column's header or number, such as `extension=Desk,email=3`. Use
    /// `ignore=HEADER` to skip a column.
    #[serde(default)]
    map: String,
}

/// Import people
///
/// Adds a person for each of up to 500 rows of a CSV, XLSX or ZIP file. The columns are `extension`, `name` (or
/// `first_name` and `last_name`) and `email`, and optionally `mac`, `vendor`, `model`, `did`, `location`,
/// `mobile`, `role`, `groups` and `queues`. One invalid row rejects the whole file, and the error names every fault.
/// Importing a file again sends no second e-mail.
#[utoipa::path(post, path = "/v1/tenants/{tenant}/people/import", tag = "users",
    params(("tenant" = String, Path), PeopleImportOptions),
    request_body(content = String, content_type = "text/csv"), responses((status = 200, body = PeopleImportView)))]
pub(crate) async fn import(
    api: Shared,
    Path(name): Path<String>,
    Query(options): Query<PeopleImportOptions>,
    Upload { mut session, key, bytes }: Upload,
) -> Result<JsonResponse<PeopleImportView>, Problem> {
    let PeopleImportOptions { dry_run, no_mail, map } = options;
    if !dry_run {
        session.view = api.consistent_view().await?;
    }
    let planning = session.clone();
    let (tenant, plan, report) = blocking(move || plan_file(&planning, &name, &bytes, &map)).await??;
    let (position, people) = match dry_run {
        true => (session.view.position, plan.people),
        false => commit(&api, session, key, (tenant, plan), no_mail).await?,
    };
    let columns = report.columns.into_iter().map(ImportColumnView::of).collect();
    Ok(JsonResponse::ok(
        position,
        PeopleImportView {
            people,
            columns,
            notes: Message::texts(&report.notes),
            note_messages: report.notes,
        },
    ))
}

fn plan_file(
    session: &Session,
    name: &str,
    bytes: &[u8],
    map: &str,
) -> Result<(TenantId, Plan, tandem_sheets::Report), Problem> {
    let mut planner = Planner::new(session, name)?;
    let mapping = Mapping::parse(map).map_err(ImportError::from)?;
    let (rows, report) = people::read(bytes, &mapping, Limits::of_tenant(bytes.len()))?;
    if rows.len() > PEOPLE_MAX {
        let why = message!(
            at_most(most = PEOPLE_MAX),
            "the file has {} rows; split it into files of at most {PEOPLE_MAX}",
            rows.len()
        );
        return Err(ImportError::from(why).into());
    }
    let mut errors = Vec::new();
    for row in rows {
        let people::Person {
            line,
            extension,
            name,
            email,
            mac,
            vendor,
            model,
            did,
            location,
            mobile,
            groups,
            queues,
            role,
        } = row;
        // A column of job titles has the same header, so only the API's own words count.
        let role = [("supervisor", UserRole::Supervisor), ("tenant_admin", UserRole::TenantAdmin)]
            .into_iter()
            .find(|(word, _)| *word == role)
            .map_or(UserRole::User, |(_, role)| role);
        let language = String::new();
        let person = NewPerson {
            extension,
            name,
            email,
            role,
            language,
            mac,
            vendor,
            model,
            did,
            location,
            mobile,
            groups,
            queues,
        };
        errors.extend(
            planner
                .add(&person)
                .iter()
                .map(|fault| fault.message().with("line", &line).between(&format!("line {line}: "), "")),
        );
    }
    if !errors.is_empty() {
        return Err(ImportError(errors).into());
    }
    planner.finish().map(|(tenant, plan)| (tenant, plan, report))
}

/// Commits a plan and its invitations as one command, and then sends those. Returns the log position and the people.
async fn commit(
    api: &Api,
    mut session: Session,
    key: Option<IdempotencyKey>,
    (tenant, mut plan): (TenantId, Plan),
    no_mail: bool,
) -> Result<(u64, Vec<AddedPersonView>), Problem> {
    let welcome = Welcome::new(&session, tenant, key.as_ref())?;
    if !no_mail {
        welcome.add_links(api, &session, &mut plan).await?;
    }
    let Plan { changes, mut people } = plan;
    let command = if_all_unchanged(&session.view, changes);
    let done = execute(api, &session, key, command).await?;
    session.view = api.cluster.view();
    welcome.send_all(api, &session, &mut people).await;
    Ok((done.position, people))
}
