//! Import and export of a tenant's whole phone book, and the additions that every user may make.

use axum::http::header;
use axum::response::{IntoResponse, Response};
use serde::Deserialize;
use tandem_api_core::api::Shared;
use tandem_api_core::change::{JsonRequest, Upload, execute, is_repeated};
use tandem_api_core::freshness::ReadConsistency;
use tandem_api_core::problem::Problem;
use tandem_api_core::query::{Path, Query};
use tandem_api_core::resources::import_all;
use tandem_api_core::response::JsonResponse;
use tandem_api_core::route_table::{Access, BodyLimit, ListKind, RouteTable, handler};
use tandem_api_core::session::Session;
use tandem_api_core::views::integrations::crm::ContactImport;
use tandem_api_core::workers::blocking;
use tandem_sheets::ImportError;
use tandem_sheets::contacts::{self, Merged};
use tandem_state::config::{Contact, Resource};
use tandem_state::crm::{CONTACTS_PER_TENANT_MAX, ContactNumber};
use tandem_state::{Command, Message, State, TenantId, e164, message};
use utoipa::{IntoParams, ToSchema};

/// The largest workbook or archive. It is small, because a compressed file can expand a thousandfold.
const COMPRESSED_BYTES_MAX: usize = 256 * 1024;
/// The largest text file. A vCard export can have photos.
const FILE_BYTES_MAX: usize = 32 * 1024 * 1024;
const CONTACTS_SHOWN_MAX: usize = 20;

pub(super) fn add_to(table: &mut RouteTable) {
    table.route(handler!(export), Access::TENANT_ADMIN, BodyLimit::None, ListKind::No);
    table.route(handler!(import), Access::TENANT_ADMIN, BodyLimit::File(FILE_BYTES_MAX), ListKind::No);
    table.route(handler!(add), Access::USER, BodyLimit::JSON, ListKind::No);
}

/// The file format of a phone book: `csv` or `vcard`.
#[derive(Debug, Clone, Copy, Default, Deserialize, ToSchema)]
#[serde(rename_all = "lowercase")]
pub(super) enum PhoneBookFormat {
    #[default]
    Csv,
    Vcard,
}

/// Options for an export of the phone book.
#[derive(Debug, Default, Deserialize, IntoParams)]
#[into_params(parameter_in = Query)]
pub(super) struct ExportOptions {
    /// The file format. If omitted, it is CSV.
    #[serde(default)]
    #[param(inline)]
    format: PhoneBookFormat,
}

/// Export the phone book
///
/// Returns all contacts as CSV, or as vCards of version 3.0.
#[utoipa::path(get, path = "/v1/tenants/{tenant}/phone-book", tag = "contacts",
    params(("tenant" = String, Path), ExportOptions, ReadConsistency),
    responses((status = 200, description = "The file", content((String = "text/csv"), (String = "text/vcard")))))]
pub(super) async fn export(
    session: Session,
    Path(name): Path<String>,
    Query(options): Query<ExportOptions>,
) -> Result<Response, Problem> {
    let ((tenant, _), view) = (session.tenant(&name)?, session.view.clone());
    let write = move || {
        let all: Vec<&Contact> = view.all_of(tenant).collect();
        match options.format {
            PhoneBookFormat::Csv => ("text/csv; charset=utf-8", "csv", contacts::to_csv(&all)),
            PhoneBookFormat::Vcard => ("text/vcard; charset=utf-8", "vcf", contacts::to_vcards(&all)),
        }
    };
    let (kind, ending, text) = blocking(write).await?;
    let disposition = format!("attachment; filename=\"{name}-phone-book.{ending}\"");
    Ok(([(header::CONTENT_TYPE, kind.to_owned()), (header::CONTENT_DISPOSITION, disposition)], text)
        .into_response())
}

/// Options for an import of contacts.
#[derive(Debug, Default, Deserialize, IntoParams)]
#[into_params(parameter_in = Query)]
pub(super) struct ImportOptions {
    /// Report how the file is understood, without importing.
    #[serde(default)]
    dry_run: bool,
}

/// Import contacts
///
/// Reads a CSV, XLSX or vCard file, as Outlook, Google Contacts, Thunderbird and mobile phones export them. An entry
/// with the name and company of an existing contact adds its numbers to that contact. Nothing is removed. Entries
/// without a name or a number are skipped, and `notes` names them.
#[utoipa::path(post, path = "/v1/tenants/{tenant}/phone-book", tag = "contacts",
    params(("tenant" = String, Path), ImportOptions),
    request_body(content = String, content_type = "text/csv"), responses((status = 200, body = ContactImport)))]
pub(super) async fn import(
    api: Shared,
    Path(name): Path<String>,
    Query(options): Query<ImportOptions>,
    Upload { mut session, key, bytes }: Upload,
) -> Result<JsonResponse<ContactImport>, Problem> {
    // On a stale view, a new contact could get the ID of one that was just created.
    session.view = api.consistent_view().await?;
    let (tenant, _) = session.tenant(&name)?;
    if bytes.starts_with(b"PK") && bytes.len() > COMPRESSED_BYTES_MAX {
        return Err(Problem::too_large(message!(
            too_large(most = 256, unit = "KiB"),
            "a workbook can have at most {most} {unit}; save it as CSV"
        )));
    }
    import_all(&api, session, key, (name.as_str(), options.dry_run), move |view: &State| {
        plan(view, tenant, &bytes)
    })
    .await
}

/// Add a contact
///
/// Every user may add to the shared phone book. Tandem chooses the ID. A contact with the same name and company gets
/// the numbers instead. Fails with 409 if a contact has one of the numbers already: only an administrator can rename
/// a caller.
#[utoipa::path(post, path = "/v1/tenants/{tenant}/contacts", tag = "contacts",
    params(("tenant" = String, Path)), request_body = Contact, responses((status = 200, body = Contact)))]
async fn add(
    api: Shared,
    Path(name): Path<String>,
    JsonRequest { mut session, key, body: mut contact }: JsonRequest<Contact>,
) -> Result<JsonResponse<Contact>, Problem> {
    session.view = api.consistent_view().await?;
    let (tenant, config) = session.tenant(&name)?;
    let (view, rules) = (&session.view, config.dial_rules.clone());
    contact.numbers.iter_mut().for_each(|one| one.number = ContactNumber::plain(&one.number));
    let (own, company) = (contact.name.trim().to_owned(), contact.company.trim().to_owned());
    let contact = Contact { id: "new".to_owned(), name: own, company, ..contact };
    contact.check()?;
    for ContactNumber { number, .. } in &contact.numbers {
        let full = e164(rules.as_ref(), number).unwrap_or_else(|| number.clone());
        if let Some(known) = view.crms.contact_with_number(view, tenant, &full) {
            if is_repeated(&session, key.as_ref()) {
                let first = execute(&api, &session, key, Command::Configure { changes: Vec::new() }).await?;
                return Ok(JsonResponse::ok(first.position, known.clone()));
            }
            return Err(Problem::conflict(message!(
                number_has_contact(number, name = known.display_name()),
                "{number} is in the phone book already, as {name}"
            )));
        }
    }
    import_all(&api, session, key, (name.as_str(), false), move |view: &State| {
        let stored: Vec<&Contact> = view.all_of(tenant).collect();
        let Merged { added, updated } = contacts::merge(&stored, vec![contact.clone()], rules.as_ref());
        let changed = [added, updated].concat();
        let shown = changed.first().cloned().ok_or_else(|| "the phone book has this contact".to_owned())?;
        Ok((changed, shown))
    })
    .await
}

/// The contacts that a file creates or changes.
fn plan(view: &State, tenant: TenantId, bytes: &[u8]) -> Result<(Vec<Contact>, ContactImport), ImportError> {
    let too_many =
        |count| format!("that makes {count} contacts; a phone book holds {CONTACTS_PER_TENANT_MAX}");
    let list = contacts::read(bytes)?;
    if list.contacts.len() > CONTACTS_PER_TENANT_MAX {
        return Err(too_many(list.contacts.len()).into());
    }
    let (stored, read): (Vec<&Contact>, _) = (view.all_of(tenant).collect(), list.contacts.len());
    let rules = view.tenant(tenant).and_then(|own| own.dial_rules.as_ref());
    let Merged { added, updated } = contacts::merge(&stored, list.contacts, rules);
    if stored.len() + added.len() > CONTACTS_PER_TENANT_MAX {
        return Err(too_many(stored.len() + added.len()).into());
    }
    let counts = [added.len(), updated.len(), read.saturating_sub(added.len() + updated.len()), list.skipped];
    let changed = [added, updated].concat();
    let [added, updated, unchanged, skipped] = counts.map(|count| u32::try_from(count).unwrap_or(u32::MAX));
    let contacts = changed.iter().take(CONTACTS_SHOWN_MAX).cloned().collect();
    Ok((
        changed,
        ContactImport {
            added,
            updated,
            unchanged,
            skipped,
            contacts,
            notes: Message::texts(&list.notes),
            note_messages: list.notes,
        },
    ))
}
