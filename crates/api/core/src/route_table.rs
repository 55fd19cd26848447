//! The table of routes. Each route declares who may call it, how large its body may be, and what kind of list it is.
//! [`crate::gate`] enforces the declaration.
//!
//! The OpenAPI descriptions are built only on request: they take most of a node's start-up time, and most nodes never
//! serve them.

use std::pin::Pin;
use std::sync::OnceLock;

use axum::Router;
use axum::extract::{Request, State};
use axum::http::Method;
use axum::response::Response;
use axum::routing::{MethodFilter, MethodRouter};
use tandem_state::config::UserRole;
use utoipa::__dev::{SchemaReferences, Tags};
use utoipa::openapi::{HttpMethod, OpenApi, Paths, RefOr, Schema};
use utoipa_axum::PathItemExt;
use utoipa_axum::router::OpenApiRouter;

pub use crate::access::Access;
use crate::api::Api;
pub use crate::body::BodyLimit;
pub use crate::lists::ListKind;
use crate::lists::routes::PARAMETERS;
use crate::problem::Problem;
use crate::session::TokenIdentity;
use crate::staff::{Grant, is_secret};

pub(crate) type Schemas = Vec<(String, RefOr<Schema>)>;
type Describe = dyn Fn(&mut Schemas) -> utoipa::openapi::path::Operation + Send + Sync;

type Call = fn(Request, Api) -> Pin<Box<dyn Future<Output = Response> + Send>>;

/// An operation that `#[utoipa::path]` describes, and the function that serves it.
pub struct Handler {
    pub path: String,
    method: HttpMethod,
    service: MethodRouter<Api>,
    pub describe: Box<Describe>,
    pub(crate) further_media_types: &'static [&'static str],
    is_strict: bool,
}

impl Handler {
    pub fn of<P: utoipa::Path + SchemaReferences + Tags<'static>>(
        service: impl FnOnce(MethodFilter) -> MethodRouter<Api>,
    ) -> Handler {
        let describe: fn(&mut Schemas) -> _ = |schemas| {
            let mut operation = P::operation();
            operation.tags.get_or_insert_default().extend(P::tags().into_iter().map(str::to_owned));
            P::schemas(schemas);
            operation
        };
        let method = P::methods().pop().unwrap_or(HttpMethod::Get);
        let service = service(method.to_method_filter());
        Handler {
            path: P::path(),
            method,
            service,
            describe: Box::new(describe),
            further_media_types: &[],
            is_strict: false,
        }
    }

    /// Documents media types of the response after those of the description, because client generators parse only the
    /// first one.
    pub fn also_returns(self, further_media_types: &'static [&'static str]) -> Handler {
        Handler { further_media_types, ..self }
    }

    /// Refuses unknown query parameters. Only a new route may: programs rely on the released ones ignoring them.
    pub fn strict(self) -> Handler {
        Handler { is_strict: true, ..self }
    }

    pub(crate) fn method(&self) -> Method {
        match self.method {
            HttpMethod::Get => Method::GET,
            HttpMethod::Put => Method::PUT,
            HttpMethod::Post => Method::POST,
            HttpMethod::Patch => Method::PATCH,
            HttpMethod::Delete => Method::DELETE,
            HttpMethod::Head => Method::HEAD,
            HttpMethod::Options => Method::OPTIONS,
            HttpMethod::Trace => Method::TRACE,
        }
    }
}

/// Gives axum one type for all handlers. For each further type, the compiler would copy axum's services, and prove many
/// times that the handler's future is `Send`.
pub fn service(call: Call) -> impl FnOnce(MethodFilter) -> MethodRouter<Api> {
    move |method| axum::routing::on(method, move |State(api), request: Request| call(request, api))
}

/// The [`Handler`] of a function that has `#[utoipa::path]`.
#[macro_export]
macro_rules! handler {
    ($name:ident) => {
        utoipa_axum::paste! {
            $crate::route_table::Handler::of::<[<__path_ $name>]>($crate::route_table::service(
                |request, api| axum::handler::Handler::call($name, request, api),
            ))
        }
    };
}
pub use handler;

/// One method of one path.
pub struct Route {
    pub handler: Handler,
    pub access: Access,
    pub body: BodyLimit,
    pub list: ListKind,
}

impl Route {
    /// Whether a limited role may use it.
    pub(crate) fn grants(&self, role: UserRole) -> bool {
        self.access == Access::Console || Grant::of(&self.handler.method(), &self.handler.path).has(role)
    }

    /// An error says why the identity may not use it. A public route counts as an operator's.
    pub(crate) fn check_rights(&self, identity: &TokenIdentity) -> Result<(), String> {
        let (required, own) = (self.access.role().unwrap_or(UserRole::Operator), identity.role);
        // A stream would go on with the rights of the token itself.
        let is_plain_read =
            || self.handler.method() == Method::GET && !self.handler.path.ends_with("/events");
        let is_open = |role| own >= required && self.grants(role);
        match identity.limited_to {
            Some(role) if identity.is_viewed && !(is_plain_read() && is_open(role)) => {
                Err("viewing as a user allows only the reads that both of you may make".to_owned())
            }
            Some(role) if !is_open(role) => Err(format!("your role {role} does not allow this operation")),
            None if is_secret(&self.handler.path) => {
                Err(format!("this operation requires the role {}; your role is {own}", UserRole::Compliance))
            }
            None if own < required => {
                Err(format!("this operation requires the role {required}; your role is {own}"))
            }
            _ => Ok(()),
        }
    }

    pub(crate) fn check_parameters(&self, query: &str) -> Result<(), Problem> {
        if !self.handler.is_strict {
            return Ok(());
        }
        let own = (self.handler.describe)(&mut Schemas::new()).parameters.unwrap_or_default();
        let is_known = |name: &str| {
            own.iter().any(|one| matches!(one, RefOr::T(one) if one.name == name))
                || (self.list != ListKind::No && PARAMETERS.iter().any(|(known, _)| *known == name))
                // The console and the CLI send a page size to every list.
                || (self.list == ListKind::Whole && name == "limit")
        };
        // An empty value, such as the console's empty search, narrows nothing.
        let given = query.split('&').filter(|pair| !pair.ends_with('='));
        let mut names = given.filter_map(|pair| pair.split('=').next());
        let unknown = names.find(|name| !name.is_empty() && !is_known(name));
        unknown.map_or(Ok(()), |name| Err(Problem::bad_parameter(name, "is not a parameter of this route")))
    }

    /// The JSON pointer of the route's operation in the OpenAPI document.
    pub(crate) fn pointer(&self) -> String {
        let (path, method) = (self.handler.path.replace('/', "~1"), self.handler.method());
        format!("/paths/{path}/{}", method.as_str().to_ascii_lowercase())
    }
}

/// The routes of the API.
#[derive(Default)]
pub struct RouteTable {
    routes: Vec<Route>,
    /// Routes outside the OpenAPI document, which check their callers themselves.
    ungated: Vec<fn() -> Router<Api>>,
}

static TABLE: OnceLock<RouteTable> = OnceLock::new();

impl RouteTable {
    /// Builds the table of this process, once. `add_routes` adds those of the other crates.
    pub fn install(add_routes: fn(&mut RouteTable)) {
        TABLE.get_or_init(|| {
            let mut table = RouteTable::default();
            crate::console::add_to(&mut table);
            crate::staff::view_as::add_to(&mut table);
            crate::resources::add_to(&mut table);
            crate::resources::impact::add_to(&mut table);
            add_routes(&mut table);
            table
        });
    }

    pub fn get() -> &'static RouteTable {
        TABLE.get().expect("`tandem_api` installs the routes before it serves or describes them")
    }

    pub fn add_ungated(&mut self, routes: fn() -> Router<Api>) {
        self.ungated.push(routes);
    }

    pub(crate) fn ungated_router(&self) -> Router<Api> {
        self.ungated.iter().fold(Router::new(), |router, routes| router.merge(routes()))
    }

    pub fn route(&mut self, handler: Handler, access: Access, body: BodyLimit, list: ListKind) {
        self.routes.push(Route { handler, access, body, list });
    }

    pub fn routes(&self) -> &[Route] {
        &self.routes
    }

    /// A router that has each handler behind the gate.
    pub fn router(&'static self, api: &Api) -> Router<Api> {
        self.routes.iter().fold(Router::new(), |router, route| {
            let gate = axum::middleware::from_fn_with_state((api.clone(), route), crate::gate::admit);
            router.route(&route.handler.path, route.handler.service.clone().route_layer(gate))
        })
    }

    /// The operations that a role may use, such as `GET /v1/calls`. The console shows its pages accordingly. Those
    /// that need no token are listed only for operators.
    pub(crate) fn allowed_operations(&self, identity: &TokenIdentity) -> Vec<String> {
        self.operations(identity, |_| true)
    }

    /// Those of the role's operations that a freeze refuses.
    pub(crate) fn frozen_operations(&self, identity: &TokenIdentity) -> Vec<String> {
        self.operations(identity, |route| !route.access.admits_frozen_tenant(&route.handler.method()))
    }

    fn operations(&self, identity: &TokenIdentity, is_wanted: fn(&Route) -> bool) -> Vec<String> {
        let allowed = self.routes.iter().filter(|route| route.check_rights(identity).is_ok());
        let allowed = allowed.filter(|route| is_wanted(route));
        let mut handlers: Vec<&Handler> = allowed.map(|route| &route.handler).collect();
        handlers.sort_by(|one, other| one.path.cmp(&other.path));
        handlers.into_iter().map(|handler| format!("{} {}", handler.method(), handler.path)).collect()
    }

    pub fn describe(&self) -> OpenApi {
        let (mut document, mut paths, mut schemas) =
            (OpenApiRouter::<()>::new().into_openapi(), Paths::new(), Schemas::new());
        for Route { handler, .. } in &self.routes {
            let operation = (handler.describe)(&mut schemas);
            paths.add_path_operation(&handler.path, vec![handler.method.clone()], operation);
        }
        document.paths = paths;
        document.components.get_or_insert_default().schemas.extend(schemas);
        document
    }
}
