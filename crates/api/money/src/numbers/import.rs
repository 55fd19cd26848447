//! Adds a list of DIDs to the inventory, as number ranges.

use serde::Deserialize;
use tandem_api_core::api::Shared;
use tandem_api_core::change::Upload;
use tandem_api_core::problem::Problem;
use tandem_api_core::query::Query;
use tandem_api_core::resources::import_all;
use tandem_api_core::response::JsonResponse;
use tandem_api_core::route_table::{Access, BodyLimit, ListKind, RouteTable, handler};
use tandem_api_core::views::ImportColumnView;
use tandem_api_core::views::numbers::inventory::NumberImportView;
use tandem_sheets::dids::{self, Block, DidList};
use tandem_sheets::{ImportError, Mapping};
use tandem_state::bounds::CHANGES_MAX;
use tandem_state::config::{NumberRange, NumberSupplier};
use tandem_state::{Message, State, TenantId, message};
use utoipa::IntoParams;

/// The most ranges in the response.
const SHOWN_MAX: usize = 1_000;

pub(super) fn add_to(table: &mut RouteTable) {
    table.route(handler!(import), Access::OPERATOR, BodyLimit::Table, ListKind::No);
}

#[derive(Debug, Deserialize, IntoParams)]
#[into_params(parameter_in = Query)]
pub(crate) struct NumberImportOptions {
    /// The number supplier that hosts the numbers.
    #[serde(default)]
    #[param(example = "wholesale")]
    supplier: String,
    /// The currency of monthly costs that state none.
    #[serde(default)]
    #[param(example = "GBP")]
    currency: String,
    /// Report how the file is understood, without importing.
    #[serde(default)]
    dry_run: bool,
    /// Comma-separated mappings of a field to a column's header or number, such as `number=DDI,country=44`. The fields
    /// are `number`, `last`, `size`, `country_code`, `locality`, `monthly_cost` and `currency`.
    #[serde(default)]
    map: String,
}

/// Import DIDs
///
/// Adds the numbers of a CSV, XLSX or ZIP file to the inventory. A row has one number or a block. Consecutive numbers
/// with the same locality and cost become one number range. Numbers that a range has already stay as they are, so a
/// file can be imported again. One invalid row rejects the whole file.
#[utoipa::path(post, path = "/v1/inventory", tag = "inventory", params(NumberImportOptions),
    request_body(content = String, content_type = "text/csv"), responses((status = 200, body = NumberImportView)))]
pub(crate) async fn import(
    api: Shared,
    Query(options): Query<NumberImportOptions>,
    Upload { mut session, key, bytes }: Upload,
) -> Result<JsonResponse<NumberImportView>, Problem> {
    let NumberImportOptions { supplier, currency, dry_run, map } = options;
    session.view = api.consistent_view().await?;
    if !supplier.is_empty() && session.view.find::<NumberSupplier>(TenantId::PROVIDER, &supplier).is_none() {
        return Err(Problem::not_found(format!("no number supplier {supplier}")));
    }
    let mapping = Mapping::parse(&map).map_err(ImportError::from)?;
    import_all(&api, session, key, ("", dry_run), move |state: &State| {
        plan(state, dids::read(&bytes, &mapping, &currency)?, &supplier)
    })
    .await
}

fn plan(
    state: &State,
    list: DidList,
    supplier: &str,
) -> Result<(Vec<NumberRange>, NumberImportView), ImportError> {
    let ends = |range: &NumberRange| range.first.parse().ok().zip(range.last.parse().ok());
    let mut held: Vec<(u64, u64)> = state.common.number_ranges().filter_map(ends).collect();
    held.sort_unstable();
    let range = |block: &Block, (first, last): (u64, u64)| NumberRange {
        name: free_name(state, first),
        first: format!("+{first}"),
        last: format!("+{last}"),
        locality: block.locality.clone(),
        supplier: supplier.to_owned(),
        monthly_cost: block.monthly_cost,
        currency: block.currency.clone(),
        ..NumberRange::default()
    };
    let parts =
        list.blocks.iter().flat_map(|block| outside(block, &held).into_iter().map(move |part| (block, part)));
    let ranges: Vec<NumberRange> =
        parts.take(CHANGES_MAX + 1).map(|(block, part)| range(block, part)).collect();
    if ranges.len() > CHANGES_MAX {
        return Err(message!(
            at_most(most = CHANGES_MAX),
            "one import adds at most {most} ranges; split the file"
        )
        .into());
    }
    let added: u64 = ranges.iter().map(NumberRange::size).sum();
    let listed: u64 = list.blocks.iter().map(|block| block.last - block.first + 1).sum();
    let view = NumberImportView {
        added,
        known: listed - added,
        range_count: ranges.len(),
        ranges: ranges.iter().take(SHOWN_MAX).cloned().collect(),
        columns: list.report.columns.into_iter().map(ImportColumnView::of).collect(),
        notes: Message::texts(&list.report.notes),
        note_messages: list.report.notes,
    };
    Ok((ranges, view))
}

/// The parts of a block that lie in none of these ranges, which are in order.
fn outside(block: &Block, held: &[(u64, u64)]) -> Vec<(u64, u64)> {
    let later = held.iter().skip(held.partition_point(|(_, last)| *last < block.first));
    let (mut parts, mut next) = (Vec::new(), block.first);
    for (first, last) in later.take_while(|(first, _)| *first <= block.last) {
        parts.extend((next < *first).then(|| (next, first - 1)));
        next = last + 1;
    }
    parts.extend((next <= block.last).then_some((next, block.last)));
    parts
}

/// A range that was imported under this name may have got other numbers since.
fn free_name(state: &State, first: u64) -> String {
    let names =
        std::iter::once(format!("did-{first}")).chain((2..).map(|nth: u32| format!("did-{first}-{nth}")));
    names
        .into_iter()
        .find(|name| state.find::<NumberRange>(TenantId::PROVIDER, name).is_none())
        .unwrap_or_default()
}
