//! The links with which users set their password: invitations and password resets.
//!
//! A link is a replicated one-time token of its user, so any node accepts it, and a new password deletes it. Its hash
//! differs from that of a bearer token, so it neither authenticates a request nor opens a session.

use std::time::Duration;

use sha2::{Digest, Sha256};
use tandem_state::config::{Brand, ConfigChange, Kind, MailRelay, Reference, Token, User};
use tandem_state::{State, TenantId};
use tokio::sync::{Mutex, Semaphore};

use crate::api::Api;
use crate::login::LoginThrottle;
use crate::mailer::LinkMail;
use crate::problem::Problem;
use crate::routes::commerce::signup::SignupLimits;
use crate::session::TokenIdentity;
use crate::token::{self, owner_name};

/// The time for all relays together, which leaves an invitation's request time to respond.
const MAIL_TIMEOUT: Duration = Duration::from_secs(20);
/// Maximum number of password resets that a node handles at once.
const RESETS_PENDING_MAX: usize = 64;
/// The sender's name for users without a brand.
pub(crate) const PRODUCT: &str = "Tandem";

/// A node's limits on sending links.
pub(crate) struct LinkLimits {
    /// Separate from the throttle of logins, so that requests for links never delay a login.
    pub(crate) throttle: LoginThrottle,
    pub(crate) pending_resets: Semaphore,
    /// Held while a reset counts a user's links and adds one.
    pub(crate) counting: Mutex<()>,
    pub(crate) signup: SignupLimits,
}

impl Default for LinkLimits {
    fn default() -> LinkLimits {
        let pending_resets = Semaphore::new(RESETS_PENDING_MAX);
        let (throttle, counting, signup) = Default::default();
        LinkLimits { throttle, pending_resets, counting, signup }
    }
}

/// The reason for a link.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Purpose {
    Invitation,
    Reset,
}

impl Purpose {
    /// The start of the token's ID. An ID that a client chooses cannot contain `_`.
    fn id_prefix(self) -> &'static str {
        match self {
            Purpose::Invitation => "invitation_",
            Purpose::Reset => "reset_",
        }
    }

    pub(crate) fn is_of(self, link: &Token) -> bool {
        link.id.starts_with(self.id_prefix())
    }

    fn ttl_ms(self) -> u64 {
        match self {
            Purpose::Invitation => 7 * 24 * 3_600_000,
            Purpose::Reset => 3_600_000,
        }
    }

    /// A user's unexpired links with this purpose.
    pub(crate) fn links_of<'a>(self, view: &'a State, owner: TenantId, email: &str) -> Vec<&'a Token> {
        let user = Reference { kind: Kind::User, key: email.to_owned() };
        let ids = view.referring_to(owner, &user).filter(|by| by.key.starts_with(self.id_prefix()));
        let tokens = ids.filter_map(|by| view.find::<Token>(owner, &by.key));
        tokens.filter(|token| token.is_unexpired(view.time)).collect()
    }

    fn subject_and_text(self, service: &str, account: &str, email: &str, url: &str) -> (String, String) {
        match self {
            Purpose::Invitation => (
                format!("Your invitation to {service}"),
                format!(
                    "You are invited to {service}, with the login {email}.\n\n{account}Open this link to choose your \
                     password:\n\n{url}\n\nThe link works once, within a week. If you did not expect this e-mail, \
                     ignore it.\n"
                ),
            ),
            Purpose::Reset => (
                format!("Reset your {service} password"),
                format!(
                    "Somebody asked to reset the password of {email} at {service}.\n\n{account}Open this link to \
                     choose a new password:\n\n{url}\n\nThe link works once, within an hour. If you did not ask for \
                     it, ignore this e-mail. Your password stays the same.\n"
                ),
            ),
        }
    }
}

/// A paragraph that names the tenant into which a login leads. Empty for the provider's users.
pub(crate) fn account_paragraph(view: &State, owner: TenantId) -> String {
    view.tenant(owner).map_or_else(String::new, |tenant| {
        format!(
            "This login belongs to the account \"{}\", whose administrators can see and change everything that you set \
             up there. If you do not know that account, do not use the login.\n\n",
            tenant.name
        )
    })
}

/// A paragraph for a link that ends a provisional login with the same address. Empty if there is none.
pub(crate) fn displacement_paragraph(view: &State, email: &str) -> String {
    view.provisional_login(email).map_or_else(String::new, |(tenant, _)| {
        format!(
            "The account \"{tenant}\" has a login with this address. If you use the link in this e-mail, that login \
             stops working. To keep it, use another address here.\n\n"
        )
    })
}

/// A new link, which works once its token is committed.
pub(crate) struct PasswordLink {
    pub(crate) token: Token,
    pub(crate) url: String,
    mail: LinkMail,
}

impl PasswordLink {
    /// Generates a link at this node's configured URL. The request's `Host` header is never used, because the client
    /// controls it.
    pub(crate) fn new(
        api: &Api,
        view: &State,
        (owner, user): (TenantId, &User),
        purpose: Purpose,
    ) -> Result<PasswordLink, Problem> {
        let id = purpose.id_prefix().to_owned() + &token::random_id().map_err(|_| Problem::internal())?;
        let (secret, token) = token::generate(id.clone(), view.time).map_err(|_| Problem::internal())?;
        let until = Some(view.time.plus_ms(purpose.ttl_ms()));
        let token = Token { hash: hash(&secret), user: user.email.clone(), once: true, until, ..token };
        let node = view.nodes.records().get(&api.cluster.node_id()).ok_or_else(Problem::internal)?;
        let url = format!("{}/#reset={secret}", node.api_url);
        let brand = TokenIdentity::of(view, owner, &token).brand(view);
        let sender = brand.map_or(PRODUCT, |Brand { name, .. }| name).to_owned();
        let mut account = account_paragraph(view, owner);
        account.extend(user.unconfirmed.then(|| displacement_paragraph(view, &user.email)));
        let (subject, text) = purpose.subject_and_text(&sender, &account, &user.email, &url);
        Ok(PasswordLink { token, url, mail: LinkMail { id, sender, to: user.email.clone(), subject, text } })
    }

    /// The change that stores the link.
    pub(crate) fn put(&self, view: &State, owner: TenantId) -> ConfigChange {
        ConfigChange::put(owner_name(view, owner), self.token.clone())
    }

    /// Sends the link to its user, and logs a failure.
    pub(crate) async fn send(&self, api: &Api) -> Result<(), String> {
        send_mail(api, self.mail.clone()).await.inspect_err(|why| {
            tracing::warn!(
                alert = "message_lost",
                link = self.token.id,
                why,
                "cannot send a password link by e-mail"
            )
        })
    }
}

/// Sends a mail within the time that a request can wait.
pub(crate) async fn send_mail(api: &Api, mail: LinkMail) -> Result<(), String> {
    let sent = tokio::time::timeout(MAIL_TIMEOUT, api.mailer.send(mail)).await;
    sent.unwrap_or_else(|_| Err("no mail relay responded in time".to_owned()))
}

pub(crate) fn has_mail_relay(view: &State) -> bool {
    view.all_of::<MailRelay>(TenantId::PROVIDER).next().is_some()
}

/// Finds an unexpired link and its owner.
pub(crate) fn find<'a>(view: &'a State, secret: &str) -> Option<(TenantId, &'a Token)> {
    view.token_by_hash(&hash(secret)).filter(|(_, token)| token.is_unexpired(view.time))
}

/// UTF-8 never contains the byte 0xff, so no bearer token has the same hash.
fn hash(secret: &str) -> [u8; 32] {
    Sha256::new().chain_update([0xff]).chain_update(secret).finalize().into()
}
