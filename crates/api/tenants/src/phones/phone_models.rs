//! Audio quality (MOS, packet loss) by desk phone model.

use std::cmp::Reverse;
use std::collections::BTreeMap;

use tandem_api_core::api::Shared;
use tandem_api_core::freshness::ReadConsistency;
use tandem_api_core::lists::{Listed, Listing};
use tandem_api_core::page::List;
use tandem_api_core::route_table::{Access, BodyLimit, ListKind, RouteTable, handler};
use tandem_api_core::session::Session;
use tandem_api_core::views::PhoneModelView;
use tandem_api_core::workers::blocking;
use tandem_cluster::archive::{Archive, ArchiveError, CdrQuery};
use tandem_state::config::Device;
use tandem_state::{Cdr, Quality, State, TenantId};

/// The statistics cover the latest `PAGES` pages of `PAGE` CDRs.
const PAGES: usize = 10;
const PAGE: usize = 1_000;

/// Vendor and model.
type Model = (String, String);

pub(super) fn add_to(table: &mut RouteTable) {
    table.route(handler!(list), Access::OPERATOR, BodyLimit::None, ListKind::Whole);
}

#[derive(Debug, Default)]
struct QualityTotals {
    phones: u32,
    calls: u64,
    mos_x100: u64,
    loss_ppm: u64,
}

/// List audio quality by phone model
///
/// Returns the average MOS and packet loss of the latest 10,000 calls for each desk phone model, worst first.
#[utoipa::path(get, path = "/v1/phone-models", tag = "devices", params(ReadConsistency),
    responses((status = 200, body = List<PhoneModelView>)))]
pub(crate) async fn list(api: Shared, session: Session, list: Listing) -> Listed {
    let (archive, view) = (api.cluster.archive(), session.view.clone());
    let models = blocking(move || totals_by_model(&archive, &view)).await??;
    let mut items: Vec<PhoneModelView> = models.into_iter().map(model_view).collect();
    items.sort_by_key(|model| (model.calls == 0, model.mos_x100, Reverse(model.calls)));
    list.whole(items).await
}

fn totals_by_model(archive: &Archive, view: &State) -> Result<BTreeMap<Model, QualityTotals>, ArchiveError> {
    let mut sums: BTreeMap<Model, QualityTotals> = BTreeMap::new();
    let mut models: BTreeMap<(TenantId, &str), Option<Model>> = BTreeMap::new();
    for ((tenant, _), device) in view.config().devices.iter() {
        let model = model_of(device);
        sums.entry(model.clone()).or_default().phones += 1;
        let Some(extension) = &device.extension else { continue };
        let known = models.entry((*tenant, extension)).or_insert_with(|| Some(model.clone()));
        // Skip an extension that has several models, because a CDR does not identify the device.
        *known = known.take().filter(|known| *known == model);
    }
    let mut query = CdrQuery { tenant: None, since: None, until: None, cursor: None, limit: PAGE };
    for _ in 0..PAGES {
        let page = archive.cdrs(&query)?;
        for (cdr, quality) in page.items.iter().filter_map(|cdr| Some((cdr, cdr.quality?))) {
            for model in parties(cdr).filter_map(|party| models.get(&(cdr.tenant, party))?.clone()) {
                sums.entry(model).or_default().add(quality);
            }
        }
        query.cursor = page.next_cursor;
        if query.cursor.is_none() {
            break;
        }
    }
    Ok(sums)
}

fn model_of(device: &Device) -> Model {
    (device.vendor.clone(), device.model.clone())
}

fn parties(cdr: &Cdr) -> impl Iterator<Item = &str> {
    [cdr.from.number.as_str(), cdr.to.number.as_str()].into_iter()
}

impl QualityTotals {
    fn add(&mut self, quality: Quality) {
        self.calls += 1;
        self.mos_x100 += u64::from(quality.mos_x100);
        self.loss_ppm += u64::from(quality.loss_ppm);
    }
}

fn model_view(((vendor, model), sum): (Model, QualityTotals)) -> PhoneModelView {
    let mean = |sum_of: u64| sum_of.checked_div(sum.calls).unwrap_or_default();
    PhoneModelView {
        vendor,
        model,
        phones: sum.phones,
        calls: sum.calls,
        mos_x100: u16::try_from(mean(sum.mos_x100)).unwrap_or(u16::MAX),
        loss_ppm: u32::try_from(mean(sum.loss_ppm)).unwrap_or(u32::MAX),
    }
}
