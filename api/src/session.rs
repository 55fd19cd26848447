//! Who asks, and the view of the state that the answer is made from.

use std::sync::Arc;

use axum::extract::{FromRequestParts, MatchedPath};
use axum::http::header;
use axum::http::request::Parts;
use tandem_state::config::{Queue, Tenant, Token, User, UserRole};
use tandem_state::{Principal, State, TenantId};

use crate::api::{Api, Limits};
use crate::connections::Guest;
use crate::freshness::Freshness;
use crate::problem::Problem;
use crate::response::Answer;
use crate::rights;
use crate::token;

/// A request with a valid token, and a view as fresh as it asked for.
#[derive(Debug, Clone)]
pub(crate) struct Session {
    /// The token's id.
    pub(crate) token_id: String,
    /// For whom it speaks.
    pub(crate) who: Who,
    /// What to answer from.
    pub(crate) view: Arc<State>,
}

/// For whom a token speaks.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct Who {
    /// What he may do.
    pub(crate) role: UserRole,
    /// Whose he is: a tenant's, or the provider's.
    pub(crate) owner: TenantId,
    /// By which he logs in; empty for a program's token.
    pub(crate) email: String,
    /// His name.
    pub(crate) name: String,
    /// His extension, if he has one.
    pub(crate) extension: String,
    /// The queues that he sees, if not all.
    pub(crate) queues: Vec<String>,
}

impl Who {
    /// As the state has it now: a role that is taken away is gone at once.
    pub(crate) fn of(view: &State, owner: TenantId, token: &Token) -> Who {
        let user = view.find::<User>(owner, &token.user);
        let role = match (user, token.role) {
            (Some(user), _) => user.role,
            (None, Some(role)) => role,
            (None, None)
                if !(token.user.is_empty() && token.extension.is_empty() && token.device.is_empty()) =>
            {
                UserRole::User
            }
            (None, None) if owner == TenantId::PROVIDER => UserRole::Operator,
            (None, None) => UserRole::TenantAdmin,
        };
        let sells_as = user.and_then(|user| view.tenant_by_name(user.tenant.as_deref()?));
        let extension = token.extension.clone();
        let name = user.map(|user| &user.name).or_else(|| Some(&view.extension(owner, &extension)?.name));
        Who {
            role,
            owner: sells_as.map_or(owner, |(tenant, _)| tenant),
            email: token.user.clone(),
            name: name.cloned().unwrap_or_default(),
            extension,
            queues: user.map(|user| user.queues.clone()).unwrap_or_default(),
        }
    }

    /// Whether a queue of his tenant is one that he looks after.
    pub(crate) fn sees_queue(&self, name: &str) -> bool {
        self.queues.is_empty() || self.queues.iter().any(|own| own == name)
    }
}

impl Session {
    /// On whose authority commands are proposed: a person's, by the address that he logs in with, or a token's.
    pub(crate) fn principal(&self) -> Principal {
        let email = Some(&self.who.email).filter(|email| !email.is_empty());
        Principal::Token(email.unwrap_or(&self.token_id).clone())
    }

    /// Goes on for operators only.
    pub(crate) fn operator(&self) -> Result<(), Problem> {
        if self.is_operator() { Ok(()) } else { Err(Problem::forbidden("this needs an operator's token")) }
    }

    /// Goes on for who sells to this tenant: the operator, or its reseller.
    pub(crate) fn seller(&self, to: TenantId) -> Result<(), Problem> {
        if self.is_operator() || self.sells(to) {
            return Ok(());
        }
        Err(Problem::forbidden("this needs an operator's token, or that of the tenant's reseller"))
    }

    /// What somebody logs in by he changes where he is asked for the present password: a session that was stolen is not enough for that.
    pub(crate) fn is_not_his(&self, email: &str) -> Result<(), Problem> {
        match self.who.email.eq_ignore_ascii_case(email) {
            true => Err(Problem::forbidden(
                "your own login is changed at /v1/session/password and /v1/session/second-factor",
            )),
            false => Ok(()),
        }
    }

    /// How long the body of a request of this token may be.
    pub(crate) fn body_bytes_max(&self, limits: &Limits) -> usize {
        if self.is_operator() { limits.operator_body_bytes_max } else { limits.body_bytes_max }
    }

    /// A tenant by name, if the token may see it: for others it doesn't exist.
    pub(crate) fn tenant(&self, name: &str) -> Result<(TenantId, &Tenant), Problem> {
        let found = self.view.tenant_by_name(name).filter(|(id, _)| self.sees(*id));
        found.ok_or_else(|| Problem::not_found(format!("no tenant {name}")))
    }

    /// Whether the token may see a tenant's things.
    pub(crate) fn sees(&self, tenant: TenantId) -> bool {
        self.is_operator() || self.who.owner == tenant || self.sells(tenant)
    }

    /// In his tenant a user sees what is about his own extension, and nothing else.
    pub(crate) fn only(&self) -> Option<&str> {
        (self.who.role == UserRole::User).then_some(&self.who.extension)
    }

    /// Whether somebody serves a queue that he sees.
    pub(crate) fn sees_agent(&self, tenant: TenantId, extension: &str) -> bool {
        let mut queues = self.view.all_of::<Queue>(tenant).filter(|queue| self.who.sees_queue(&queue.name));
        self.who.queues.is_empty() || queues.any(|queue| queue.is_served_by(extension))
    }

    fn sells(&self, to: TenantId) -> bool {
        self.who.role == UserRole::Reseller && self.view.reseller(to) == Some(self.who.owner)
    }

    pub(crate) fn is_operator(&self) -> bool {
        self.who.role == UserRole::Operator
    }

    /// An answer made from this view.
    pub(crate) fn answer<T>(&self, body: T) -> Answer<T> {
        Answer::ok(self.view.position, body)
    }
}

impl FromRequestParts<Api> for Session {
    type Rejection = Problem;

    async fn from_request_parts(parts: &mut Parts, api: &Api) -> Result<Self, Problem> {
        let secret = bearer(parts)?;
        let freshness = Freshness::of(parts)?;
        if token::find(&api.cluster.view(), secret).is_none() {
            api.second_look().await?;
        }
        freshness.wait(api).await?;
        let view = api.cluster.view();
        let (owner, token) = token::find(&view, secret)
            .ok_or_else(|| Problem::unauthorized("the token is not known (any more)"))?;
        if token.once && !token.device.is_empty() {
            return Err(Problem::forbidden(
                "this is a desk phone's: it gets its settings by that, and nothing else",
            ));
        }
        if token.once {
            return Err(Problem::forbidden("this is a link's token: it opens a session at POST /v1/session"));
        }
        let who = Who::of(&view, owner, token);
        let route = parts.extensions.get::<MatchedPath>().map_or("", MatchedPath::as_str);
        let needed = rights::needed(&parts.method, route);
        if who.role < needed {
            return Err(Problem::forbidden(format!(
                "this needs the role {needed}, and yours is {}",
                who.role
            )));
        }
        let token_id = token.id.clone();
        if let Some(guest) = parts.extensions.get::<Guest>() {
            guest.shows(&token_id);
        }
        Ok(Session { token_id, who, view })
    }
}

pub(crate) fn bearer(parts: &Parts) -> Result<&str, Problem> {
    let value = parts.headers.get(header::AUTHORIZATION);
    let value = value.ok_or_else(|| Problem::unauthorized("send Authorization: Bearer TOKEN"))?;
    let (scheme, secret) = value.to_str().ok().and_then(|text| text.split_once(' ')).unwrap_or_default();
    if scheme.eq_ignore_ascii_case("bearer") && !secret.trim().is_empty() {
        Ok(secret.trim())
    } else {
        Err(Problem::unauthorized("send Authorization: Bearer TOKEN"))
    }
}
