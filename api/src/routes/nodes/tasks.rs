//! The outbox of tasks at other systems.

use tandem_state::State;
use tandem_state::commerce::{Work, WorkStatus};

use crate::freshness::ReadConsistency;
use crate::lists::{Listed, Listing};
use crate::page::{List, PageQuery};
use crate::route_table::{Access, BodyLimit, ListKind, RouteTable, handler};
use crate::time::rfc3339;
use crate::views::nodes::task::{TaskKind, TaskView};

pub(super) fn add_to(table: &mut RouteTable) {
    table.route(handler!(list), Access::OPERATOR, BodyLimit::None, ListKind::Paged);
}

/// List unfinished tasks
///
/// Returns the tasks that Tandem is carrying out at number suppliers, payment gateways, redirect services and mail
/// relays, each with its last error. Tandem retries a task until it succeeds.
#[utoipa::path(get, path = "/v1/tasks", tag = "health", params(PageQuery, ReadConsistency),
    responses((status = 200, body = List<TaskView>)))]
async fn list(list: Listing) -> Listed {
    list.read(move |session, page| {
        let (view, after): (&State, u64) = (&session.view, page.after()?.unwrap_or_default());
        let following = (1_u64..).zip(view.commerce.work()).filter(|(rank, _)| *rank > after);
        let (found, next_cursor) = page.paginate(following, |(rank, _)| *rank)?;
        let items = found.into_iter().map(|(_, (work, status))| view_of(view, work, status)).collect();
        Ok(List { items, next_cursor })
    })
    .await
}

fn view_of(view: &State, work: &Work, status: &WorkStatus) -> TaskView {
    let (kind, tenant, subject) = match work {
        Work::Order(tenant, id) => (TaskKind::Order, Some(tenant), id.to_string()),
        Work::Port(tenant, id) => (TaskKind::Port, Some(tenant), id.to_string()),
        Work::Release(number) => (TaskKind::Release, None, number.clone()),
        Work::Payment(tenant, id) => (TaskKind::Payment, Some(tenant), id.to_string()),
        Work::DetachCard(_, card) => (TaskKind::CardRemoval, None, card.clone()),
        Work::Redirect(mac) => (TaskKind::Redirect, None, mac.clone()),
        Work::Mail(id, tenant, _) => (TaskKind::Mail, Some(tenant), id.to_string()),
    };
    TaskView {
        kind,
        tenant: tenant.map(|tenant| view.tenant_name(*tenant)),
        subject,
        destination: work.destination(view).to_owned(),
        since: rfc3339(status.since),
        error: view.commerce.work_error(work).map(str::to_owned),
    }
}
