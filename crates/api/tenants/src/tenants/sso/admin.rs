//! The administrator's routes for an identity provider: its test, and its linked users.

use tandem_api_core::api::{Api, Shared};
use tandem_api_core::change::{WriteRequest, execute};
use tandem_api_core::freshness::ReadConsistency;
use tandem_api_core::lists::{Listed, Listing};
use tandem_api_core::owned::OwnedPath;
use tandem_api_core::page::{List, PageQuery};
use tandem_api_core::problem::Problem;
use tandem_api_core::response::{JsonResponse, NoContent};
use tandem_api_core::route_table::{Access, BodyLimit, ListKind, RouteTable, handler};
use tandem_api_core::session::Session;
use tandem_api_core::views::tenants::sso::{IdentityLinkView, IdentityProviderTestView};
use tandem_integrations::oidc::Client;
use tandem_state::IntegrationAction;
use tandem_state::config::IdentityProvider;
use tandem_state::identity::IdentityAction;

macro_rules! paths {
    ($scope:ident, $access:expr, $base:tt, $which:tt, $($parameters:tt)*) => {
        mod $scope {
            use super::*;

            pub(super) fn add_to(table: &mut RouteTable) {
                table.route(handler!(check), $access, BodyLimit::None, ListKind::No);
                table.route(handler!(list), $access, BodyLimit::None, ListKind::Paged);
                table.route(handler!(unlink), $access, BodyLimit::None, ListKind::No);
            }

            #[utoipa::path(post, path = concat!($base, "/test"), tag = "identity_providers",
                summary = concat!("Test ", $which),
                description = "Reads the discovery document and the signing keys. Only a login tests the client secret.",
                params($($parameters)*), responses((status = 200, body = IdentityProviderTestView)))]
            async fn check(
                api: Shared,
                path: OwnedPath,
                request: WriteRequest,
            ) -> Result<JsonResponse<IdentityProviderTestView>, Problem> {
                super::check(&api, &path, request.session).await
            }

            #[utoipa::path(get, path = concat!($base, "/links"), tag = "identity_providers",
                summary = concat!("List the linked users of ", $which),
                params($($parameters)*, PageQuery, ReadConsistency),
                responses((status = 200, body = List<IdentityLinkView>)))]
            async fn list(list: Listing, path: OwnedPath) -> Listed {
                list.read(move |session, page| super::list(session, &path, page)).await
            }

            #[utoipa::path(delete, path = concat!($base, "/links/{email}"), tag = "identity_providers",
                summary = concat!("Unlink a user from ", $which),
                description = "The next login with the user's verified e-mail address makes a new link.",
                params($($parameters)*,
                    ("email" = String, Path, description = "The user's e-mail address.", example = "ann@example.com")),
                responses((status = 204, description = "The link is removed")))]
            async fn unlink(api: Shared, path: OwnedPath, request: WriteRequest) -> Result<NoContent, Problem> {
                super::unlink(&api, path, request).await
            }
        }
    };
}

paths!(
    of_tenant,
    Access::TENANT_ADMIN,
    "/v1/tenants/{tenant}/identity-providers/{key}",
    "a tenant's identity provider",
    ("tenant" = String, Path),
    ("key" = String, Path)
);
paths!(
    of_provider,
    Access::OPERATOR,
    "/v1/identity-providers/{key}",
    "a top-level identity provider",
    ("key" = String, Path)
);

pub(super) fn add_to(table: &mut RouteTable) {
    of_tenant::add_to(table);
    of_provider::add_to(table);
}

async fn check(
    api: &Api,
    path: &OwnedPath,
    mut session: Session,
) -> Result<JsonResponse<IdentityProviderTestView>, Problem> {
    // The identity provider may just have been saved at another node.
    session.view = api.consistent_view().await?;
    let (owner, provider) = path.find::<IdentityProvider>(&session)?;
    let error = Client { egress: &api.egress, owner, provider }.check().await.err().map(|error| error.text);
    Ok(session.respond(IdentityProviderTestView { error }))
}

fn list(session: &Session, path: &OwnedPath, page: &PageQuery) -> Result<List<IdentityLinkView>, Problem> {
    let (owner, provider) = path.find::<IdentityProvider>(session)?;
    let after: String = page.after()?.unwrap_or_default();
    let following =
        session.view.identities.links_of(owner, provider).filter(|(email, _)| *email > after.as_str());
    let following =
        following.map(|(email, subject)| IdentityLinkView { email: email.into(), subject: subject.into() });
    let (items, next_cursor) = page.paginate(following, |link| link.email.clone())?;
    Ok(List { items, next_cursor })
}

async fn unlink(
    api: &Api,
    path: OwnedPath,
    WriteRequest { session, key }: WriteRequest,
) -> Result<NoContent, Problem> {
    let (owner, _) = path.find::<IdentityProvider>(&session)?;
    let (provider, email) = (path.key, path.email.to_lowercase());
    let action = IdentityAction { owner, provider, email, subject: None, name: String::new() };
    Ok(NoContent {
        position: execute(api, &session, key, IntegrationAction::Identity(action).into()).await?.position,
    })
}
