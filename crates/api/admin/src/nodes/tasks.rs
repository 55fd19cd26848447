//! The outbox of tasks at other systems.

use tandem_api_core::freshness::ReadConsistency;
use tandem_api_core::lists::{Listed, Listing};
use tandem_api_core::page::{List, PageQuery};
use tandem_api_core::route_table::{Access, BodyLimit, ListKind, RouteTable, handler};
use tandem_api_core::time::rfc3339;
use tandem_api_core::views::nodes::task::{TaskKind, TaskView};
use tandem_state::State;
use tandem_state::commerce::Work;
use tandem_state::config::Mail;
use tandem_state::outbox::{Task, TaskStatus};

pub(super) fn add_to(table: &mut RouteTable) {
    table.route(handler!(list), Access::OPERATOR, BodyLimit::None, ListKind::Paged);
}

/// List unfinished tasks
///
/// Returns the tasks that Tandem is carrying out at number suppliers, payment gateways, redirect services, mail
/// relays and speech services, each with its last error. Tandem retries a task until it succeeds. Only a `transcript`,
/// a `redelivery`, an `invitation`, a `missed_call` and a customer's `mail` are ever given up.
#[utoipa::path(get, path = "/v1/tasks", tag = "health", params(PageQuery, ReadConsistency),
    responses((status = 200, body = List<TaskView>)))]
async fn list(list: Listing) -> Listed {
    list.read(move |session, page| {
        let (view, after): (&State, u64) = (&session.view, page.after()?.unwrap_or_default());
        let following = (1_u64..).zip(view.outbox.tasks()).filter(|(rank, _)| *rank > after);
        let (found, next_cursor) = page.paginate(following, |(rank, _)| *rank)?;
        let items = found.into_iter().map(|(_, (task, status))| view_of(view, task, status)).collect();
        Ok(List { items, next_cursor })
    })
    .await
}

fn view_of(view: &State, task: &Task, status: &TaskStatus) -> TaskView {
    let (kind, subject, destination) = match task {
        Task::Commerce(work) => {
            let (kind, subject) = describe(work);
            (kind, subject, work.destination(view))
        }
        Task::Mail(_, message) => match Mail::invoice_in(message) {
            Some(number) => (TaskKind::InvoiceMail, number.to_owned(), "e-mail"),
            None => (TaskKind::VoicemailMail, Mail::voicemail_in(message).to_owned(), "e-mail"),
        },
        Task::MissedCall(_, call) => (TaskKind::MissedCall, call.to_string(), "e-mail"),
        Task::Invitation(_, id) => (TaskKind::Invitation, id.clone(), "e-mail"),
        Task::Transcript(audio) => {
            let service = view.speech_of(audio.tenant).map_or("", |(_, service)| service.name.as_str());
            (TaskKind::Transcript, audio.id.clone(), service)
        }
        Task::Redelivery(_, id) => {
            let receiver = view.outbox.skipped().get(id).map_or("", |one| one.receiver.key.as_str());
            (TaskKind::Redelivery, id.to_string(), receiver)
        }
    };
    TaskView {
        kind,
        tenant: task.tenant().map(|tenant| view.tenant_name(tenant)),
        subject,
        destination: destination.to_owned(),
        // Before version 5, a mail has no time of its own.
        since: rfc3339(if status.since.0 == 0 { view.time } else { status.since }),
        error: Some(status.error.clone()).filter(|error| !error.is_empty()),
    }
}

fn describe(work: &Work) -> (TaskKind, String) {
    match work {
        Work::Order(_, id) => (TaskKind::Order, id.to_string()),
        Work::Port(_, id) => (TaskKind::Port, id.to_string()),
        Work::Release(number) => (TaskKind::Release, number.clone()),
        Work::Payment(_, id) => (TaskKind::Payment, id.to_string()),
        Work::DetachCard(_, card) => (TaskKind::CardRemoval, card.clone()),
        Work::Redirect(mac) => (TaskKind::Redirect, mac.clone()),
        Work::Mail(id, ..) => (TaskKind::Mail, id.to_string()),
    }
}
