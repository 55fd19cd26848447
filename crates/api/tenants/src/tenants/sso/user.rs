//! Finds, links or creates the user for a person whom an identity provider has authenticated, and opens the session.

use axum::Extension;
use axum::response::Response;
use tandem_api_core::api::Api;
use tandem_api_core::problem::Problem;
use tandem_api_core::server::OverTls;
use tandem_api_core::token::LoginMethod;
use tandem_integrations::oidc::{Client, Person};
use tandem_state::bounds::NAME_MAX;
use tandem_state::config::Token;
use tandem_state::identity::IdentityAction;
use tandem_state::{Command, IntegrationAction, Principal, Refusal, message};

use crate::tenants::session::open_session;

pub(super) async fn log_in(
    api: &Api,
    client: &Client<'_>,
    person: Person,
    tls: Option<Extension<OverTls>>,
) -> Result<Response, Problem> {
    let linked = api
        .cluster
        .view()
        .identities
        .linked_user(client.owner, client.provider, &person.subject)
        .map(str::to_owned);
    let email = match linked {
        Some(email) => email,
        None => link(api, client, person).await?,
    };
    let view = api.cluster.view();
    let user = view.user_in_reach(client.owner, &email).filter(|_| client.provider.admits(&email));
    let (owner, user) = user.ok_or_else(|| {
        Problem::forbidden(message!(login_not_allowed, "the address {email} cannot log in here"))
    })?;
    let tenant = view.tenant(client.owner).map(|tenant| format!("{}/", tenant.name)).unwrap_or_default();
    let action = format!("log in with identity provider {tenant}{}", client.provider.name);
    api.cluster.propose(Principal::Token(email.clone()), None, Command::Audit { action }).await?.outcome?;
    let like =
        Token { user: email, extension: user.extension.clone().unwrap_or_default(), ..Token::default() };
    open_session(api, &view, owner, &like, LoginMethod::Other, None, tls).await
}

/// Links the person to the user with the same verified address, and returns that address.
async fn link(api: &Api, client: &Client<'_>, person: Person) -> Result<String, Problem> {
    let email = person.email.map_err(|why| Problem::forbidden(String::from(why)))?;
    if email.len() > NAME_MAX {
        return Err(Problem::forbidden(message!(
            too_long(most = NAME_MAX),
            "a user's e-mail address can have at most {NAME_MAX} bytes"
        )));
    }
    let (owner, provider, subject) = (client.owner, client.provider.name.clone(), Some(person.subject));
    let action = IdentityAction { owner, provider, email: email.clone(), subject, name: person.name };
    let command = IntegrationAction::Identity(action).into();
    match api.cluster.propose(Principal::Token(email.clone()), None, command).await?.outcome {
        Ok(_) => Ok(email),
        Err(Refusal::Invalid { field, why }) if field == "email" => {
            Err(Problem::forbidden(format!("the address {email} {why}")))
        }
        Err(refusal) => Err(refusal.into()),
    }
}
