//! The call centre: agents and their workplace, the wallboard, statistics and reports.

mod agents;
mod calls;
mod report_mails;
mod reports;
mod statistics;
mod wallboard;
mod workplace;

use tandem_api_core::problem::Problem;
use tandem_api_core::route_table::RouteTable;
use tandem_api_core::session::Session;
use tandem_state::TenantId;
use tandem_state::config::Queue;

pub(super) fn add_to(table: &mut RouteTable) {
    agents::add_to(table);
    calls::add_to(table);
    report_mails::add_to(table);
    reports::add_to(table);
    statistics::add_to(table);
    wallboard::add_to(table);
    workplace::add_to(table);
}

/// Users act only as themselves, and supervisors for the agents of their queues.
fn check_agent(session: &Session, tenant: TenantId, extension: &str) -> Result<(), Problem> {
    let is_allowed = session.only_extension().is_none_or(|only| only == extension)
        && session.can_see_agent(tenant, extension);
    let is_own =
        !extension.is_empty() && session.identity.owner == tenant && session.identity.extension == extension;
    if is_allowed || is_own { Ok(()) } else { Err(Problem::not_found(format!("no agent {extension}"))) }
}

fn visible_queue<'a>(session: &'a Session, tenant: TenantId, name: &str) -> Result<&'a Queue, Problem> {
    let queue = session.view.find(tenant, name).filter(|_| session.identity.can_see_queue(name));
    queue.ok_or_else(|| Problem::not_found(format!("no queue {name}")))
}
