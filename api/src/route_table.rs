//! A table of routes that builds their OpenAPI descriptions only on request.
//!
//! The descriptions take most of a node's start-up time, and most nodes never serve them.

use axum::Router;
use axum::routing::{MethodFilter, MethodRouter};
use utoipa::__dev::{SchemaReferences, Tags};
use utoipa::openapi::{HttpMethod, OpenApi, Paths, RefOr, Schema};
use utoipa_axum::PathItemExt;
use utoipa_axum::router::OpenApiRouter;

type Schemas = Vec<(String, RefOr<Schema>)>;

/// An operation that `#[utoipa::path]` describes.
pub(crate) struct Operation {
    pub(crate) path: String,
    methods: Vec<HttpMethod>,
    describe: fn(&mut Schemas) -> utoipa::openapi::path::Operation,
}

impl Operation {
    pub(crate) fn of<P: utoipa::Path + SchemaReferences + Tags<'static>>() -> Operation {
        let describe = |schemas: &mut Schemas| {
            let mut operation = P::operation();
            operation.tags.get_or_insert_default().extend(P::tags().into_iter().map(str::to_owned));
            P::schemas(schemas);
            operation
        };
        Operation { path: P::path(), methods: P::methods(), describe }
    }

    pub(crate) fn filters(&self) -> Vec<MethodFilter> {
        self.methods.iter().map(PathItemExt::to_method_filter).collect()
    }
}

/// The routes of the API, with the state `S`.
pub(crate) struct RouteTable<S> {
    pub(crate) router: Router<S>,
    operations: Vec<Operation>,
}

impl<S: Clone + Send + Sync + 'static> RouteTable<S> {
    pub(crate) fn new() -> Self {
        RouteTable { router: Router::new(), operations: Vec::new() }
    }

    /// Adds the operations of one path, and their handlers.
    pub(crate) fn routes(mut self, (operations, handlers): (Vec<Operation>, MethodRouter<S>)) -> Self {
        if let Some(first) = operations.first() {
            assert!(operations.iter().all(|one| one.path == first.path), "{}", first.path);
            self.router = self.router.route(&first.path, handlers);
        }
        self.operations.extend(operations);
        self
    }

    pub(crate) fn describe(self) -> OpenApi {
        let (mut document, mut paths, mut schemas) =
            (OpenApiRouter::<()>::new().into_openapi(), Paths::new(), Schemas::new());
        for Operation { path, methods, describe } in self.operations {
            paths.add_path_operation(path, methods, describe(&mut schemas));
        }
        document.paths = paths;
        document.components.get_or_insert_default().schemas.extend(schemas);
        document
    }
}

/// The argument of [`RouteTable::routes`] for these handlers, each written as `name` or `module::name`.
macro_rules! routes {
    (@operation $name:ident) => {
        utoipa_axum::paste! { $crate::route_table::Operation::of::<[<__path_ $name>]>() }
    };
    (@operation $module:ident $name:ident) => {
        utoipa_axum::paste! { $crate::route_table::Operation::of::<$module::[<__path_ $name>]>() }
    };
    ($($($part:ident)::+),+ $(,)?) => {{
        let (mut operations, mut handlers) = (Vec::new(), axum::routing::MethodRouter::new());
        $(
            let operation = $crate::route_table::routes!(@operation $($part)+);
            for filter in operation.filters() {
                handlers = handlers.on(filter, $($part)::+);
            }
            operations.push(operation);
        )+
        (operations, handlers)
    }};
}
pub(crate) use routes;
