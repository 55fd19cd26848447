//! One search over tenants, numbers, extensions, desk phones, users, trunks, orders, calls and destinations.

mod calls;
mod term;

use serde::Deserialize;
use tandem_api_core::api::Shared;
use tandem_api_core::freshness::ReadConsistency;
use tandem_api_core::page::List;
use tandem_api_core::problem::Problem;
use tandem_api_core::query::Query;
use tandem_api_core::resources::Served;
use tandem_api_core::response::JsonResponse;
use tandem_api_core::route_table::{Access, BodyLimit, ListKind, RouteTable, handler};
use tandem_api_core::session::Session;
use tandem_api_core::views::{SearchKind, SearchResultView};
use tandem_api_core::workers::blocking;
use tandem_state::commerce::{ORDER_REFERENCES, Records, order_reference};
use tandem_state::config::{
    Callflow, Conference, Device, Extension, Number, NumberTarget, Queue, ResourceTable, RingGroup, Rota,
    Tenant, Trunk, User, UserRole,
};
use tandem_state::{Cdr, State, TenantId};
use utoipa::IntoParams;

use self::term::{Rank, Term};

/// Maximum number of results of each kind.
const PER_KIND_MAX: usize = 10;
/// Maximum length of a search term, in characters.
const TERM_MAX: usize = 200;

pub(super) fn add_to(table: &mut RouteTable) {
    table.route(handler!(search), Access::USER, BodyLimit::None, ListKind::Indexed);
}

/// The search text.
#[derive(Debug, Deserialize, IntoParams)]
#[into_params(parameter_in = Query)]
pub(crate) struct SearchQuery {
    /// A part of a name, domain, e-mail address, phone number or MAC address, or a whole order number or call ID.
    /// Case, accents and the separators in numbers and MAC addresses do not matter. An empty term finds nothing.
    #[param(example = "020 7946")]
    q: Option<String>,
}

/// Search
///
/// Finds the tenants, numbers, extensions, desk phones, users, trunks, call flows, queues, ring groups, conferences and
/// calls that the token may read, also by their display names. A number finds active calls, and a call ID also finds a
/// call that has ended. Orders and port orders are found by their order number or ID.
/// Returns at most ten results of each kind, best first.
#[utoipa::path(get, path = "/v1/search", tag = "search", params(SearchQuery, ReadConsistency),
    responses((status = 200, body = List<SearchResultView>)))]
pub(crate) async fn search(
    api: Shared,
    session: Session,
    Query(query): Query<SearchQuery>,
) -> Result<JsonResponse<List<SearchResultView>>, Problem> {
    let typed = query.q.unwrap_or_default();
    if typed.chars().count() > TERM_MAX {
        return Err(Problem::bad_parameter("q", format!("q must have at most {TERM_MAX} characters")));
    }
    let (search, archive) =
        (Search { session: session.clone(), term: Term::new(&typed) }, api.cluster.archive());
    let find = move || {
        let ended = search.term.call_id().map_or(Ok(Vec::new()), |call| archive.cdrs_of_call(call));
        ended.map(|cdrs| search.results(&cdrs))
    };
    let items = blocking(find).await??;
    Ok(session.respond(List { items, next_cursor: None }))
}

struct Search {
    session: Session,
    term: Term,
}

type Ranked = Vec<(Rank, SearchResultView)>;

impl Search {
    /// All results. `cdrs` are those of the call that the term names.
    fn results(&self, cdrs: &[Cdr]) -> Vec<SearchResultView> {
        let mut all = [self.tenants(), self.numbers(), self.extensions(), self.devices()].concat();
        all.extend([self.users(), self.trunks(), self.destinations(), self.active_calls()].concat());
        all.extend(self.orders(SearchKind::Order, self.session.view.commerce.orders()));
        all.extend(self.orders(SearchKind::PortOrder, self.session.view.commerce.ports()));
        all.extend(self.ended_call(cdrs).map(|result| (Rank::Exact, result)));
        all.sort_by_key(|(rank, _)| *rank);
        all.into_iter().map(|(_, result)| result).collect()
    }

    fn tenants(&self) -> Ranked {
        let rank = |one: &Tenant| self.term.in_texts(&[&one.name, one.label(), &one.domain]);
        self.find(SearchKind::Tenant, super::tenants::READ, rank, |_, one: &Tenant| {
            (one.label().to_owned(), one.domain.clone())
        })
    }

    fn numbers(&self) -> Ranked {
        let rank = |one: &Number| self.term.in_number(&one.number);
        let describe = |owner, one: &Number| {
            (one.number.clone(), format!("To {}", target_label(&self.session.view, owner, &one.to)))
        };
        self.find(SearchKind::Number, Number::READ, rank, describe)
    }

    fn extensions(&self) -> Ranked {
        let rank =
            |one: &Extension| better(self.term.in_number(&one.number), self.term.in_texts(&[&one.name]));
        let describe = |_, one: &Extension| (joined(&one.number, &one.name), String::new());
        self.find(SearchKind::Extension, Extension::READ, rank, describe)
    }

    fn devices(&self) -> Ranked {
        let describe = |_, one: &Device| {
            let owner =
                one.extension.as_ref().map_or("in stock".to_owned(), |number| format!("extension {number}"));
            (with_colons(&one.mac), format!("{}, {owner}", joined(&one.vendor, &one.model)))
        };
        let rank = |one: &Device| self.term.in_mac(&one.mac);
        self.find(SearchKind::Device, Device::READ, rank, describe)
    }

    fn users(&self) -> Ranked {
        let rank = |one: &User| self.term.in_texts(&[&one.email, &one.name]);
        let describe = |_, one: &User| (one.email.clone(), one.name.clone());
        self.find(SearchKind::User, User::READ, rank, describe)
    }

    fn trunks(&self) -> Ranked {
        let rank = |one: &Trunk| self.term.in_texts(&[&one.name, one.proxy.trim_start_matches("sip:")]);
        self.find(SearchKind::Trunk, Trunk::READ, rank, |_, one: &Trunk| {
            (one.name.clone(), one.proxy.clone())
        })
    }

    fn destinations(&self) -> Ranked {
        let found = [
            self.named(SearchKind::Flow, Callflow::label),
            self.named(SearchKind::Queue, Queue::label),
            self.named(SearchKind::RingGroup, group_label),
            self.named(SearchKind::Rota, Rota::title),
            self.named(SearchKind::Room, Conference::label),
        ];
        found.concat()
    }

    fn orders<T>(&self, kind: SearchKind, table: &Records<T>) -> Ranked {
        let session = &self.session;
        let Some(typed) = self.term.order().filter(|_| session.identity.role >= UserRole::TenantAdmin) else {
            return Vec::new();
        };
        let is_named = |id: u64| id == typed || id % ORDER_REFERENCES == typed;
        let found = table.keys().filter(|(tenant, id)| is_named(*id) && session.can_see_tenant(*tenant));
        let result = |&(tenant, id): &(TenantId, u64)| {
            let (tenant, label) = (Some(session.view.tenant_name(tenant)), order_reference(id));
            (
                Rank::Exact,
                SearchResultView { kind, tenant, key: id.to_string(), label, detail: String::new() },
            )
        };
        found.take(PER_KIND_MAX).map(result).collect()
    }

    fn named<T: Served>(&self, kind: SearchKind, label: fn(&T) -> &str) -> Ranked {
        let is_visible = |one: &T| one.queue().is_none_or(|queue| self.session.identity.can_see_queue(queue));
        let rank = |one: &T| self.term.in_texts(&[one.key(), label(one)]).filter(|_| is_visible(one));
        self.find(kind, T::READ, rank, |_, one: &T| (label(one).to_owned(), String::new()))
    }

    /// The best resources of one type, for the role `required` and above. `describe` gives the label and the detail.
    fn find<T: ResourceTable>(
        &self,
        kind: SearchKind,
        required: UserRole,
        rank: impl Fn(&T) -> Option<Rank>,
        describe: impl Fn(TenantId, &T) -> (String, String),
    ) -> Ranked {
        let session = &self.session;
        if session.identity.role < required {
            return Vec::new();
        }
        let tenants = session.view.index().by_name.values().copied().filter(|id| session.can_see_tenant(*id));
        let may_read =
            |of_provider| tandem_api_core::resources::is_read_by_staff(session, T::KIND, of_provider);
        let provider = (session.is_operator() && may_read(true)).then_some(TenantId::PROVIDER);
        let owners = provider.into_iter().chain(may_read(false).then_some(tenants).into_iter().flatten());
        let rows = owners.flat_map(|owner| session.view.all_of::<T>(owner).map(move |one| (owner, one)));
        let visible =
            rows.filter(|(_, one)| session.only_extension().is_none_or(|own| one.concerns_extension(own)));
        let mut results = Vec::new();
        for (found, (owner, one)) in best(visible.filter_map(|row| Some((rank(row.1)?, row)))) {
            let (label, detail) = describe(owner, one);
            let tenant = (owner != TenantId::PROVIDER).then(|| session.view.tenant_name(owner));
            results
                .push((found, SearchResultView { kind, tenant, key: one.key().to_owned(), label, detail }));
        }
        results
    }
}

/// The [`PER_KIND_MAX`] best candidates. Of equal ones, the first stay.
fn best<T>(candidates: impl Iterator<Item = (Rank, T)>) -> Vec<(Rank, T)> {
    let mut kept: Vec<(Rank, T)> = Vec::new();
    for candidate in candidates {
        let position = kept.partition_point(|(rank, _)| *rank <= candidate.0);
        kept.insert(position, candidate);
        kept.truncate(PER_KIND_MAX);
    }
    kept
}

fn better(one: Option<Rank>, other: Option<Rank>) -> Option<Rank> {
    one.into_iter().chain(other).min()
}

fn joined(first: &str, second: &str) -> String {
    format!("{first} {second}").trim().to_owned()
}

fn with_colons(mac: &str) -> String {
    let pairs = mac.as_bytes().chunks(2).map(String::from_utf8_lossy);
    pairs.collect::<Vec<_>>().join(":").to_uppercase()
}

fn group_label(group: &RingGroup) -> &str {
    if group.display_name.is_empty() { &group.name } else { &group.display_name }
}

/// A number's destination for people, such as `queue Customer Support`.
pub(super) fn target_label(view: &State, tenant: TenantId, target: &NumberTarget) -> String {
    let (noun, name, label) = match target {
        NumberTarget::Extension(number) => ("extension", number, None),
        NumberTarget::Mailbox(number) => ("mailbox", number, None),
        NumberTarget::Flow(name) => ("call flow", name, view.find(tenant, name).map(Callflow::label)),
        NumberTarget::Queue(name) => ("queue", name, view.find(tenant, name).map(Queue::label)),
        NumberTarget::RingGroup(name) => ("ring group", name, view.find(tenant, name).map(group_label)),
        NumberTarget::Rota(name) => ("rota", name, view.find(tenant, name).map(Rota::title)),
        NumberTarget::Room(name) => ("conference", name, view.find(tenant, name).map(Conference::label)),
    };
    format!("{noun} {}", label.unwrap_or(name))
}
