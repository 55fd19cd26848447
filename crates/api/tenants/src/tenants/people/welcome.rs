//! Invites new people. Their links are committed together with them, and so are the e-mails in the outbox. The request
//! makes the first try to send each, and reports a failure beside the person.

use std::time::Instant;

use futures_util::future::join_all;
use tandem_api_core::api::Api;
use tandem_api_core::login::ThrottleKey;
use tandem_api_core::password_link::Purpose;
use tandem_api_core::problem::Problem;
use tandem_api_core::session::Session;
use tandem_api_core::token;
use tandem_api_core::views::tenants::people::AddedPersonView;
use tandem_api_core::workers::blocking;
use tandem_state::command::IdempotencyKey;
use tandem_state::commerce::Allowance;
use tandem_state::config::{ConfigChange, User};
use tandem_state::{Message, TenantId, message};

use super::plan::Plan;
use crate::tenants::invitations;

/// The e-mails that are sent at once.
const CONCURRENCY: usize = 16;
/// The length of the part of a link's ID that is derived.
const ID_BYTES: usize = 8;

/// The invitations of one request.
pub(super) struct Welcome {
    tenant: TenantId,
    /// The IDs of the links are derived from this. A repeated request has the same, and so finds the first one's links.
    seed: String,
}

impl Welcome {
    pub(super) fn new(
        session: &Session,
        tenant: TenantId,
        key: Option<&IdempotencyKey>,
    ) -> Result<Welcome, Problem> {
        let request = match key {
            Some(key) => format!("{} {}", token::hex(&key.body_hash), key.key),
            None => token::random_id().map_err(|_| Problem::internal())?,
        };
        Ok(Welcome { tenant, seed: format!("{} {request}", token::hex(&session.token_hash)) })
    }

    fn link_id(&self, email: &str) -> String {
        let hash = token::hash(&format!("{email} {}", self.seed));
        Purpose::Invitation.id(&token::hex(hash.get(..ID_BYTES).unwrap_or_default()))
    }

    /// Adds the links of the new users to a plan. If the tenant has no room for them, the people are added without.
    pub(super) async fn add_links(
        &self,
        api: &Api,
        session: &Session,
        plan: &mut Plan,
    ) -> Result<(), Problem> {
        let room = token::room(session, self.tenant);
        let mut links: Vec<ConfigChange> = Vec::new();
        for person in plan.people.iter_mut().filter(|person| person.new_user) {
            person.set_mail_error(self.admit(api, session, &person.email, links.len() < room).err());
            if person.mail_error.is_none() {
                let id = self.link_id(&person.email);
                links.push(invitations::put_link(api, session, self.tenant, id, &person.email));
            }
        }
        if links.is_empty() {
            return Ok(());
        }
        let (view, all) = (session.view.clone(), [plan.changes.clone(), links].concat());
        match blocking(move || view.check_changes(all.iter()).map(|()| all)).await? {
            Ok(all) => plan.changes = all,
            Err(refusal) => {
                let why = Problem::from(refusal).message();
                for person in plan.people.iter_mut().filter(|person| person.new_user) {
                    person.set_mail_error(Some(why.clone()));
                }
            }
        }
        Ok(())
    }

    fn admit(&self, api: &Api, session: &Session, email: &str, has_room: bool) -> Result<(), Message> {
        if !has_room {
            return Err(message!(too_many_invitations, "the tenant has too many tokens and unused links"));
        }
        // The throttle of the sender would stop a large import, so it applies only where no daily limit does.
        let mut keys = vec![ThrottleKey::Recipient(format!("{} {email}", self.tenant))];
        let is_unlimited = Allowance::Mails.limit(&session.view, self.tenant).is_none();
        keys.extend(is_unlimited.then_some(ThrottleKey::Sender(session.identity.owner)));
        if !session.is_operator() && !api.link_limits.throttle.admit(&keys, Instant::now()) {
            return Err(message!(too_many_invitations, "too many invitations were sent"));
        }
        Ok(())
    }

    /// Sends the e-mails of the committed links. The session's view must have the people.
    pub(super) async fn send_all(&self, api: &Api, session: &Session, people: &mut [AddedPersonView]) {
        let until = tokio::time::Instant::now() + api.limits.request_timeout * 2 / 3;
        for batch in people.chunks_mut(CONCURRENCY) {
            let mut sending = Vec::new();
            for person in batch {
                sending.push(self.send(api, session, person, until));
            }
            join_all(sending).await;
        }
    }

    async fn send(
        &self,
        api: &Api,
        session: &Session,
        person: &mut AddedPersonView,
        until: tokio::time::Instant,
    ) {
        let tenant = self.tenant;
        let Some(link) = invitations::stored_link(api, tenant, &self.link_id(&person.email)) else { return };
        let late = || message!(too_many_invitations, "the mail relay was too slow for so many e-mails");
        let sent = match tokio::time::Instant::now() < until {
            true => tokio::time::timeout_at(until, invitations::send(api, session, tenant, &link)).await.ok(),
            false => None,
        };
        // A repeated request has found the user of the first one.
        person.new_user = true;
        person.set_mail_error(sent.map_or_else(|| Some(late()), |sent| sent.err().map(Message::from)));
        person.mailed = person.mail_error.is_none();
        person.retrying = !person.mailed && link.token.mailing.is_some();
        // Opening the link confirms the address, so only its owner may get that of an unconfirmed user.
        let is_confirmed =
            session.view.find::<User>(tenant, &person.email).is_some_and(|user| !user.unconfirmed);
        if !person.mailed && (is_confirmed || session.is_operator()) {
            person.link = link.url;
        }
    }
}
