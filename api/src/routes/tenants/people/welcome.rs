//! Sends new people their invitations. The people exist already, so a failure is only reported beside each of them.

use std::time::Instant;

use futures_util::future::join_all;
use tandem_state::commerce::Allowance;
use tandem_state::config::User;
use tandem_state::{Command, TenantId};

use crate::api::Api;
use crate::change::execute;
use crate::login::ThrottleKey;
use crate::password_link::{PasswordLink, Purpose};
use crate::routes::tenants::invitations;
use crate::session::Session;
use crate::token;
use crate::views::tenants::people::AddedPersonView;

/// The e-mails that are sent at once.
const CONCURRENCY: usize = 16;

/// Invites the new users among `people`. The session's view must have them.
pub(super) async fn invite(api: &Api, session: &Session, tenant: TenantId, people: &mut [AddedPersonView]) {
    let (view, room) = (&*session.view, token::room(session, tenant));
    let mut invited: Vec<(&mut AddedPersonView, PasswordLink)> = Vec::new();
    for person in people {
        if !person.new_user {
            continue;
        }
        match new_link(api, session, tenant, &person.email, invited.len() < room) {
            Ok(link) => invited.push((person, link)),
            Err(why) => person.mail_error = Some(why),
        }
    }
    if invited.is_empty() {
        return;
    }
    let changes = invited.iter().map(|(_, link)| link.put(view, tenant)).collect();
    if let Err(problem) = execute(api, session, None, Command::Configure { changes }).await {
        for (person, _) in invited {
            person.mail_error = Some(problem.detail.clone());
        }
        return;
    }
    let until = tokio::time::Instant::now() + api.limits.request_timeout * 2 / 3;
    for batch in invited.chunks_mut(CONCURRENCY) {
        let mut sending = Vec::new();
        for (person, link) in batch {
            sending.push(send(api, session, tenant, (&mut **person, &*link), until));
        }
        join_all(sending).await;
    }
}

fn new_link(
    api: &Api,
    session: &Session,
    tenant: TenantId,
    email: &str,
    has_room: bool,
) -> Result<PasswordLink, String> {
    let view = &*session.view;
    let user = view.find::<User>(tenant, email).ok_or("the user was deleted")?;
    if !has_room {
        return Err("the tenant has too many tokens and unused links".to_owned());
    }
    // The throttle of the sender would stop a large import, so it applies only where no daily limit does.
    let mut keys = vec![ThrottleKey::Recipient(format!("{tenant} {email}"))];
    keys.extend(
        Allowance::Mails.limit(view, tenant).is_none().then_some(ThrottleKey::Sender(session.identity.owner)),
    );
    if !session.is_operator() && !api.link_limits.throttle.admit(&keys, Instant::now()) {
        return Err("too many invitations were sent".to_owned());
    }
    PasswordLink::new(api, view, (tenant, user), Purpose::Invitation).map_err(|problem| problem.detail)
}

async fn send(
    api: &Api,
    session: &Session,
    tenant: TenantId,
    (person, link): (&mut AddedPersonView, &PasswordLink),
    until: tokio::time::Instant,
) {
    let late = || "the mail relay was too slow for so many e-mails".to_owned();
    let sent = match tokio::time::Instant::now() < until {
        true => tokio::time::timeout_at(until, invitations::send(api, session, tenant, link)).await.ok(),
        false => None,
    };
    person.mail_error = sent.map_or_else(|| Some(late()), Result::err);
    person.mailed = person.mail_error.is_none();
    // Opening the link confirms the address, so only its owner may get that of an unconfirmed user.
    let is_confirmed = session.view.find::<User>(tenant, &person.email).is_some_and(|user| !user.unconfirmed);
    if !person.mailed && (is_confirmed || session.is_operator()) {
        person.link.clone_from(&link.url);
    }
}
