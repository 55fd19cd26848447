//! The remote phone book of desk phones: the tenant's extensions and contacts, in the vendor's XML.

use std::sync::Arc;

use axum::response::Response;
use serde::{Deserialize, Serialize};
use tandem_api_core::api::Shared;
use tandem_api_core::client_network::ClientNetwork;
use tandem_api_core::problem::Problem;
use tandem_api_core::query::{Path, Query};
use tandem_api_core::route_table::{Access, BodyLimit, ListKind, RouteTable, handler};
use tandem_api_core::workers::blocking;
use tandem_state::config::{Contact, Device, Extension, Kind, Resource as _};
use tandem_state::crm::{ContactNumber, PhoneLabel};
use tandem_state::{State, TenantId};
use utoipa::IntoParams;

use super::template::Template;
use super::variables::permanent_url;
use super::{is_device_secret, refused, respond};

/// The name of each vendor's template, and of the file that most phones request.
const FILE: &str = "phonebook.xml";
/// Poly's phones merge a file of this name with their own contacts.
const POLY_FILE: &str = "000000000000-directory.xml";
/// A directory of Cisco's XML services has at most 32 entries, and a menu 100.
const PAGE_NUMBERS: usize = 32;
const NUMBERS_MAX: usize = 100 * PAGE_NUMBERS;

pub(super) fn add_to(table: &mut RouteTable) {
    table.route(handler!(download), Access::Public, BodyLimit::None, ListKind::No);
}

/// Selects a part of a long phone book.
#[derive(Debug, Default, Deserialize, IntoParams)]
#[into_params(parameter_in = Query)]
pub(crate) struct PageOption {
    /// For Cisco and Snom: the page that the phone chose from the menu, from 0.
    #[param(example = 0)]
    page: Option<u32>,
}

#[derive(Debug, Serialize)]
struct Entry<'a> {
    name: &'a str,
    company: &'a str,
    numbers: Vec<ContactNumber>,
}

/// One number, for phones whose entries have only one.
#[derive(Debug, Serialize)]
struct Line<'a> {
    /// The name, with the label if the entry has several numbers.
    name: String,
    number: &'a str,
}

#[derive(Debug, Serialize)]
struct PhoneBookVariables<'a> {
    /// The phone book's own URL.
    url: String,
    entries: &'a [Entry<'a>],
    lines: &'a [Line<'a>],
    /// The lines of the requested page.
    page: &'a [Line<'a>],
    /// The first and last name of each page. Empty if a page was requested, or if there is only one.
    menu: Vec<String>,
}

/// Fetch a desk phone's phone book
///
/// Phones get this URL with their configuration. The file lists the tenant's extensions and contacts in the vendor's
/// format. `secret` is the device secret; a provisioning link is not enough. An unknown phone or a wrong secret gets
/// 404.
#[utoipa::path(get, path = "/provision/{secret}/{mac}/{file}", tag = "devices", security(()),
    params(("secret" = String, Path),
        ("mac" = String, Path, description = "The phone's MAC address.", example = "001565aabbcc"),
        ("file" = String, Path, description = "The file's name.", example = "phonebook.xml"), PageOption),
    responses((status = 200, description = "The phone book", body = String, content_type = "application/xml")))]
pub(crate) async fn download(
    api: Shared,
    client: ClientNetwork,
    Path((secret, mac, file)): Path<(String, String, String)>,
    Query(PageOption { page }): Query<PageOption>,
) -> Result<Response, Problem> {
    if file != FILE && file != POLY_FILE {
        return Err(Problem::not_found("no such file"));
    }
    let (mut view, mac) = (api.cluster.view(), Device::normalize_key(&mac));
    // Another node may just have added the phone.
    if authenticate(&view, &mac, &secret).is_err() {
        view = api.consistent_view().await?;
    }
    let (owner, device) = authenticate(&view, &mac, &secret).map_err(refused)?;
    let query = page.map(|page| format!("?page={page}")).unwrap_or_default();
    if let Some(redirect) = tandem_api_core::guards::moved::redirect(
        &view,
        owner,
        &format!("/provision/{secret}/{mac}/{file}{query}"),
    ) {
        return Ok(redirect);
    }
    let template = Template::named(&device.vendor, FILE).ok_or_else(|| refused("unknown_phone"))?;
    let url = format!("{}{mac}/{FILE}", permanent_url(&view, device, client).ok_or_else(Problem::internal)?);
    let text = blocking(move || render(template, &entries(&view, owner), url, page)).await??;
    Ok(respond(template, text))
}

/// The phone book without a menu of pages, whose URLs have the device's secret. Cisco and Snom get the first page.
pub(super) async fn whole(view: Arc<State>, owner: TenantId, vendor: String) -> Result<Response, Problem> {
    let template = Template::named(&vendor, FILE).ok_or_else(|| refused("unknown_phone"))?;
    let text = blocking(move || render(template, &entries(&view, owner), String::new(), Some(0))).await??;
    Ok(respond(template, text))
}

/// The error is the metric's `reason` label.
fn authenticate<'a>(
    view: &'a State,
    mac: &str,
    secret: &str,
) -> Result<(TenantId, &'a Device), &'static str> {
    let (owner, _) = view.index().claims.get(&(Kind::Device, mac.to_owned())).ok_or("unknown_phone")?;
    let device = view.find::<Device>(*owner, mac).ok_or("unknown_phone")?;
    match is_device_secret(view, *owner, device, secret) {
        true => device.extension.as_ref().map(|_| (*owner, device)).ok_or("no_extension"),
        false => Err("wrong_secret"),
    }
}

/// The entries by name. If there are too many numbers, the extensions stay. A phone has no use for fax numbers.
fn entries(view: &State, tenant: TenantId) -> Vec<Entry<'_>> {
    let extensions = view.all_of::<Extension>(tenant).filter(|one| one.pbx.is_none()).map(|one| Entry {
        name: if one.name.is_empty() { &one.number } else { &one.name },
        company: "",
        numbers: vec![ContactNumber { number: one.number.clone(), label: PhoneLabel::Work }],
    });
    let contacts = view.all_of::<Contact>(tenant).map(|one| Entry {
        name: one.display_name(),
        company: &one.company,
        numbers: one.numbers.iter().filter(|number| number.label != PhoneLabel::Fax).cloned().collect(),
    });
    let mut count = 0;
    let has_room = |entry: &Entry<'_>| {
        count += entry.numbers.len();
        count <= NUMBERS_MAX
    };
    let mut all: Vec<Entry<'_>> =
        extensions.chain(contacts).filter(|entry| !entry.numbers.is_empty()).take_while(has_room).collect();
    all.sort_by_cached_key(|entry| entry.name.to_lowercase());
    all
}

fn lines<'a>(entry: &'a Entry<'_>) -> impl Iterator<Item = Line<'a>> {
    let (name, is_alone) = (entry.name, entry.numbers.len() == 1);
    entry.numbers.iter().map(move |one| {
        let name = if is_alone { name.to_owned() } else { format!("{name} ({:?})", one.label) };
        Line { name, number: &one.number }
    })
}

fn render(
    template: Template,
    entries: &[Entry<'_>],
    url: String,
    page: Option<u32>,
) -> Result<String, Problem> {
    let lines: Vec<Line<'_>> = entries.iter().flat_map(lines).collect();
    let start =
        |line: Option<&Line<'_>>| line.iter().flat_map(|line| line.name.chars().take(12)).collect::<String>();
    let pages = lines.chunks(PAGE_NUMBERS).filter(|_| page.is_none() && lines.len() > PAGE_NUMBERS);
    let menu = pages.map(|page| format!("{} - {}", start(page.first()), start(page.last()))).collect();
    let at = usize::try_from(page.unwrap_or(0)).unwrap_or(usize::MAX);
    let page = lines.chunks(PAGE_NUMBERS).nth(at).unwrap_or_default();
    template.render(&PhoneBookVariables { url, entries, lines: &lines, page, menu })
}
