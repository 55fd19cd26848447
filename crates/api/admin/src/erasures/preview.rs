//! Counts what an erasure would remove.

use std::time::{Duration, Instant};

use serde_json::Value;
use tandem_api_core::api::Shared;
use tandem_api_core::freshness::ReadConsistency;
use tandem_api_core::problem::Problem;
use tandem_api_core::query::{Path, Query};
use tandem_api_core::response::JsonResponse;
use tandem_api_core::route_table::{Access, BodyLimit, ListKind, RouteTable, handler};
use tandem_api_core::session::Session;
use tandem_api_core::stored_audio;
use tandem_api_core::views::erasure::PersonalDataView;
use tandem_api_core::workers::blocking;
use tandem_cluster::AudioReader;
use tandem_cluster::archive::{Archive, ArchiveError};
use tandem_state::State;
use tandem_state::archive::Stream;
use tandem_state::bundles::BundleKind;
use tandem_state::config::{
    Callflow, Conference, Device, Extension, KeyProfile, Number, Queue, ResourceTable, RingGroup, Rota,
    SharedMailbox, Tenant,
};
use tandem_state::privacy::Person;

use super::{PersonQuery, person, scan_permit};

/// The time for counting one stream.
const BUDGET: Duration = Duration::from_secs(1);

pub(super) fn add_to(table: &mut RouteTable) {
    table.route(handler!(show), Access::TENANT_ADMIN, BodyLimit::None, ListKind::No);
}

/// Preview a person's data
///
/// Counts what the tenant has about one person: all that an export contains, and that an erasure would remove. Changes
/// nothing.
#[utoipa::path(get, path = "/v1/tenants/{tenant}/personal-data", tag = "personal_data",
    params(("tenant" = String, Path), PersonQuery, ReadConsistency),
    responses((status = 200, body = PersonalDataView)))]
pub(super) async fn show(
    api: Shared,
    session: Session,
    Path(tenant): Path<String>,
    Query(query): Query<PersonQuery>,
) -> Result<JsonResponse<PersonalDataView>, Problem> {
    let person = person(&session, &tenant, &query.number)?;
    let (archive, view, permit) =
        (api.cluster.archive(), session.view.clone(), scan_permit(&api, &session).await?);
    let reader = api.cluster.audio();
    let count = move || {
        let _permit = permit;
        with_bundles(with_records(of_state(&view, &person), &archive, &person)?, &reader, &view, &person)
    };
    Ok(session.respond(blocking(count).await??))
}

fn of_state(view: &State, person: &Person) -> PersonalDataView {
    let mut held = view.holdings(person);
    let deleted = view.trash.add_holdings(person, &mut held);
    let extensions: Vec<&Extension> = held.extension.into_iter().chain(deleted.iter().copied()).collect();
    let names = extensions.iter().map(|own| &own.name).chain(held.contacts.iter().map(|one| &one.name));
    let of_contacts = held.contacts.iter().flat_map(|contact| &contact.numbers).map(|one| &one.number);
    let numbers = extensions.iter().flat_map(|own| [&own.mobile, &own.teams_number]).chain(of_contacts);
    let faxes = held.messages.iter().filter(|message| message.pages > 0).count();
    let configured = [
        naming::<Extension>(view, person),
        naming::<Callflow>(view, person),
        naming::<Number>(view, person),
        naming::<Tenant>(view, person),
        naming::<RingGroup>(view, person),
        naming::<Rota>(view, person),
        naming::<Queue>(view, person),
        naming::<Conference>(view, person),
        naming::<SharedMailbox>(view, person),
        naming::<Device>(view, person),
        naming::<KeyProfile>(view, person),
    ];
    PersonalDataView {
        number: person.number().to_owned(),
        is_extension: held.extension.is_some(),
        names: names.filter(|name| !name.is_empty()).cloned().collect(),
        users: person.emails.clone(),
        other_numbers: numbers
            .filter(|number| !number.is_empty() && !person.is_in(number))
            .cloned()
            .collect(),
        configured_in: configured.concat(),
        is_in_call: view.calls.is_in_call(person),
        voicemail: (held.messages.len() - faxes) as u64,
        faxes: faxes as u64,
        recordings: held.recordings.len() as u64,
        contacts: held.contacts.len() as u64,
        scheduled_calls: held.scheduled_calls.len() as u64,
        deleted_extensions: deleted.len() as u64,
        sms_opt_outs: held.sms_opt_outs.len() as u64,
        keeps_sms_opt_outs: !tandem_state::privacy::legacy::lifts_opt_outs(view),
        ..PersonalDataView::default()
    }
}

/// The resources of one type whose settings have the person's PSTN number.
fn naming<T: ResourceTable>(view: &State, person: &Person) -> Vec<String> {
    let all = view.all_of::<T>(person.tenant).filter(|_| person.number().starts_with('+'));
    let has_number =
        |one: &&T| serde_json::to_value(one).is_ok_and(|all: Value| person.is_in(&all.to_string()));
    all.filter(has_number).map(|one| format!("{} {}", T::NOUN, one.key())).collect()
}

fn with_bundles(
    mut data: PersonalDataView,
    reader: &AudioReader,
    view: &State,
    person: &Person,
) -> Result<PersonalDataView, Problem> {
    let began = Instant::now();
    for (key, bundle) in view.bundles.of_tenant(person.tenant) {
        if began.elapsed() > BUDGET {
            return Ok(PersonalDataView { is_complete: false, ..data });
        }
        let count = match bundle.kind {
            BundleKind::Recordings => &mut data.recordings,
            BundleKind::Voicemail(_) => &mut data.voicemail,
            BundleKind::Faxes(_) => &mut data.faxes,
            BundleKind::Invoices => continue,
        };
        let all = reader.of_bundle(view, key, bundle).map_err(stored_audio::unreadable)?;
        *count += all.iter().filter(|one| one.row.names(person)).count() as u64;
    }
    Ok(data)
}

fn with_records(
    mut data: PersonalDataView,
    archive: &Archive,
    person: &Person,
) -> Result<PersonalDataView, ArchiveError> {
    data.is_complete = true;
    for (stream, count) in [
        (Stream::Cdrs, &mut data.cdrs),
        (Stream::Events, &mut data.events),
        (Stream::Audit, &mut data.audit_records),
        (Stream::Chat, &mut data.chat_messages),
    ] {
        let (found, is_complete) = archive.count_records_of(person, stream, BUDGET)?;
        *count = found;
        data.is_complete &= is_complete;
    }
    Ok(data)
}
