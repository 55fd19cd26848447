//! The links with which users set their password: invitations and password resets.
//!
//! A link is a replicated one-time token of its user, so any node accepts it, and a new password deletes it. Its hash
//! differs from that of a bearer token, so it neither authenticates a request nor opens a session.
//!
//! An invitation's secret is derived from the cluster key, so that any node can send its e-mail again although the
//! state has only the hash.

use std::time::Duration;

use sha2::{Digest, Sha256};
use tandem_billing::texts::Locale;
use tandem_cluster::Cluster;
use tandem_state::commerce::recipients;
use tandem_state::config::{
    Brand, ConfigChange, Kind, MailRelay, Number, NumberTarget, Reference, Tenant, Token, User,
};
use tandem_state::names::fold;
use tandem_state::tenants::{branded_sender, branded_url};
use tandem_state::{State, TenantId};
use tokio::sync::{Mutex, Semaphore};

use crate::api::Api;
use crate::login::LoginThrottle;
use crate::mailer::LinkMail;
use crate::problem::Problem;
use crate::session::TokenIdentity;
use crate::signup_limits::SignupLimits;
use crate::token::{self, owner_name};

/// The time for all relays together, which leaves an invitation's request time to respond.
const MAIL_TIMEOUT: Duration = Duration::from_secs(20);
/// Maximum number of password resets that a node handles at once.
const RESETS_PENDING_MAX: usize = 64;
/// The sender's name for users without a brand.
pub const PRODUCT: &str = "Tandem";

/// A node's limits on sending links.
pub struct LinkLimits {
    /// Separate from the throttle of logins, so that requests for links never delay a login.
    pub throttle: LoginThrottle,
    pub pending_resets: Semaphore,
    /// Held while a reset counts a user's links and adds one.
    pub counting: Mutex<()>,
    pub signup: SignupLimits,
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
pub enum Purpose {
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

    pub fn is_of(self, link: &Token) -> bool {
        link.id.starts_with(self.id_prefix())
    }

    fn ttl_ms(self) -> u64 {
        match self {
            Purpose::Invitation => 7 * 24 * 3_600_000,
            Purpose::Reset => 3_600_000,
        }
    }

    /// The ID of a link's token. `unique` distinguishes it from the others.
    pub fn id(self, unique: &str) -> String {
        format!("{}{unique}", self.id_prefix())
    }

    fn token(self, view: &State, id: String, secret: &str, email: &str) -> Token {
        let (created, until) = (view.time, Some(view.time.plus_ms(self.ttl_ms())));
        Token {
            id,
            hash: hash(secret),
            created,
            user: email.to_owned(),
            once: true,
            until,
            ..Token::default()
        }
    }

    /// A user's unexpired links with this purpose.
    pub fn links_of<'a>(self, view: &'a State, owner: TenantId, email: &str) -> Vec<&'a Token> {
        let user = Reference { kind: Kind::User, key: email.to_owned() };
        let ids = view.referring_to(owner, &user).filter(|by| by.key.starts_with(self.id_prefix()));
        let tokens = ids.filter_map(|by| view.find::<Token>(owner, &by.key));
        tokens.filter(|token| token.is_unexpired(view.time)).collect()
    }

    /// `more` has the paragraphs that stand before the link.
    fn subject_and_text(
        self,
        t: Locale,
        service: &str,
        more: &str,
        email: &str,
        url: &str,
    ) -> (String, String) {
        let (subject, opening, request, terms) = match self {
            Purpose::Invitation => (
                t.tr_with("Your invitation to {service}", &[("service", &service)]),
                t.tr_with(
                    "You are invited to {service}, with the login {email}.",
                    &[("service", &service), ("email", &email)],
                ),
                t.tr("Open this link to choose your password:"),
                t.tr("The link works once, within a week. If you did not expect this e-mail, ignore it."),
            ),
            Purpose::Reset => (
                t.tr_with("Reset your {service} password", &[("service", &service)]),
                t.tr_with(
                    "Somebody asked to reset the password of {email} at {service}.",
                    &[("service", &service), ("email", &email)],
                ),
                t.tr("Open this link to choose a new password:"),
                t.tr("The link works once, within an hour. If you did not ask for it, ignore this e-mail. Your \
                      password stays the same."),
            ),
        };
        (subject, format!("{opening}\n\n{more}{request}\n\n{url}\n\n{terms}\n"))
    }
}

/// A tenant's name in an e-mail. A tenant on probation must not write to any address that it likes, so there its
/// display name stands only if it says no more than its name does.
fn account_name(view: &State, (id, tenant): (TenantId, &Tenant), to: &str) -> String {
    let letters = |text: &str| fold(text).replace(|c: char| !c.is_alphanumeric(), "");
    let has_link = tenant.label().split('.').skip(1).any(|rest| rest.starts_with(char::is_alphanumeric));
    let is_plain = letters(tenant.label()) == letters(&tenant.name) && !has_link;
    if is_plain || recipients::is_allowed(view, id, to) {
        tenant.label().to_owned()
    } else {
        tenant.name.clone()
    }
}

/// A paragraph that names the tenant into which a login leads. Empty for the provider's users.
pub fn account_paragraph(t: Locale, view: &State, owner: TenantId, to: &str) -> String {
    let Some(tenant) = view.tenant(owner) else { return String::new() };
    let text = t.tr_with(
        "This login belongs to the account \"{account}\", whose administrators can see and change everything that you \
         set up there. If you do not know that account, do not use the login.",
        &[("account", &account_name(view, (owner, tenant), to))],
    );
    text + "\n\n"
}

/// A paragraph for a link that ends a provisional login with the same address. Empty if there is none.
pub fn displacement_paragraph(t: Locale, view: &State, email: &str) -> String {
    let holder = view.provisional_login(email).and_then(|(tenant, _)| view.tenant_by_name(tenant));
    let Some(holder) = holder else { return String::new() };
    let text = t.tr_with(
        "The account \"{account}\" has a login with this address. If you use the link in this e-mail, that login \
         stops working. To keep it, use another address here.",
        &[("account", &account_name(view, holder, email))],
    );
    text + "\n\n"
}

/// A paragraph that tells an invited user the own extension, and its DID. Empty if there is no extension.
fn extension_paragraph(t: Locale, view: &State, owner: TenantId, user: &User) -> String {
    let Some(extension) = &user.extension else { return String::new() };
    let own = Reference { kind: Kind::Extension, key: extension.clone() };
    let is_direct = |did: &&Number| matches!(&did.to, NumberTarget::Extension(to) if to == extension);
    let dids = view.referring_to(owner, &own).filter(|by| by.kind == Kind::Number && by.key.starts_with('+'));
    let did = dids.filter_map(|by| view.find::<Number>(owner, &by.key)).find(is_direct);
    let numbers = match did {
        Some(did) => t.tr_with(
            "Your extension is {extension}, and your direct number is {did}.",
            &[("extension", extension), ("did", &did.number)],
        ),
        None => t.tr_with("Your extension is {extension}.", &[("extension", extension)]),
    };
    format!("{numbers} {}\n\n", t.tr("Once you have logged in, you can make calls in your browser."))
}

/// A new link, which works once its token is committed.
pub struct PasswordLink {
    pub token: Token,
    pub url: String,
    mail: LinkMail,
}

impl PasswordLink {
    /// Generates the link of a password reset.
    pub fn reset(api: &Api, view: &State, (owner, user): (TenantId, &User)) -> Result<PasswordLink, Problem> {
        let id = Purpose::Reset.id(&token::random_id().map_err(|_| Problem::internal())?);
        let (secret, _) = token::generate(id.clone(), view.time).map_err(|_| Problem::internal())?;
        let token = Purpose::Reset.token(view, id, &secret, &user.email);
        PasswordLink::compose(&api.cluster, view, owner, Purpose::Reset, token, &secret)
            .ok_or_else(Problem::internal)
    }

    /// The link of a stored invitation. Its token differs from the stored one if the cluster key has changed since.
    pub fn invitation(
        cluster: &Cluster,
        view: &State,
        owner: TenantId,
        stored: &Token,
    ) -> Option<PasswordLink> {
        let secret = invitation_secret(cluster, &stored.id);
        let token = Token { hash: hash(&secret), ..stored.clone() };
        PasswordLink::compose(cluster, view, owner, Purpose::Invitation, token, &secret)
    }

    /// The link is at the URL of the user's brand, or of this node. The request's `Host` header is never used, because
    /// the client controls it.
    fn compose(
        cluster: &Cluster,
        view: &State,
        owner: TenantId,
        purpose: Purpose,
        token: Token,
        secret: &str,
    ) -> Option<PasswordLink> {
        let (id, user) = (token.id.clone(), view.find::<User>(owner, &token.user)?);
        let identity = TokenIdentity::of(view, owner, &token);
        let (brand, from) = (identity.brand(view), branded_sender(view, identity.owner));
        let url = format!("{}/#reset={secret}", console_for(cluster, view, &identity));
        let sender = brand.map_or(PRODUCT, |Brand { name, .. }| name).to_owned();
        let t = Locale::of_recipient(view, owner, &user.email);
        let mut more = String::new();
        more.extend((purpose == Purpose::Invitation).then(|| extension_paragraph(t, view, owner, user)));
        more.push_str(&account_paragraph(t, view, owner, &user.email));
        more.extend(user.unconfirmed.then(|| displacement_paragraph(t, view, &user.email)));
        let (subject, text) = purpose.subject_and_text(t, &sender, &more, &user.email, &url);
        Some(PasswordLink {
            token,
            url,
            mail: LinkMail { id, sender, from, to: user.email.clone(), subject, text },
        })
    }

    /// The change that stores the link.
    pub fn put(&self, view: &State, owner: TenantId) -> ConfigChange {
        ConfigChange::put(owner_name(view, owner), self.token.clone())
    }

    /// Sends the link to its user, and logs a failure that the outbox will not retry.
    pub async fn send(&self, api: &Api) -> Result<(), String> {
        let sent = send_mail(api, self.mail.clone()).await;
        if self.token.mailing.is_some() {
            return sent;
        }
        sent.inspect_err(|why| {
            tracing::warn!(
                alert = "message_lost",
                link = self.token.id,
                why,
                "cannot send a password link by e-mail"
            )
        })
    }
}

fn invitation_secret(cluster: &Cluster, id: &str) -> String {
    token::secret_of(&cluster.derived_key(&format!("link of {id}")))
}

/// The token of a new invitation. Its user need not exist yet.
pub fn invitation_token(cluster: &Cluster, view: &State, id: String, email: &str) -> Token {
    let secret = invitation_secret(cluster, &id);
    Purpose::Invitation.token(view, id, &secret, email)
}

/// The e-mail of a stored invitation, and the token that makes its link work. `None` if the user is gone.
pub fn invitation_mail(
    cluster: &Cluster,
    view: &State,
    owner: TenantId,
    stored: &Token,
) -> Option<(Token, LinkMail)> {
    PasswordLink::invitation(cluster, view, owner, stored).map(|link| (link.token, link.mail))
}

/// Sends a mail within the time that a request can wait.
pub async fn send_mail(api: &Api, mail: LinkMail) -> Result<(), String> {
    let sent = tokio::time::timeout(MAIL_TIMEOUT, api.mailer.send(mail)).await;
    sent.unwrap_or_else(|_| Err("no mail relay responded in time".to_owned()))
}

pub fn has_mail_relay(view: &State) -> bool {
    view.all_of::<MailRelay>(TenantId::PROVIDER).next().is_some()
}

/// Finds an unexpired link and its owner.
pub fn find<'a>(view: &'a State, secret: &str) -> Option<(TenantId, &'a Token)> {
    view.token_by_hash(&hash(secret)).filter(|(_, token)| token.is_unexpired(view.time))
}

/// UTF-8 never contains the byte 0xff, so no bearer token has the same hash.
fn hash(secret: &str) -> [u8; 32] {
    Sha256::new().chain_update([0xff]).chain_update(secret).finalize().into()
}

/// The base of a link that logs a user in. A reseller chooses its host, which must not get the links of the provider's
/// operators.
pub(crate) fn console_for<'a>(cluster: &'a Cluster, view: &'a State, identity: &TokenIdentity) -> &'a str {
    let is_operator = identity.role == tandem_state::config::UserRole::Operator;
    branded_url(view, identity.owner).filter(|_| !is_operator).unwrap_or(cluster.public_url())
}
