//! The paths and OpenAPI descriptions of the generic CRUD routes.
//!
//! All resource types share the same eight handlers, which call the type's [`Operations`]. A handler for each type would
//! make the compiler instantiate the router's machinery again for each.

use axum::routing::{MethodFilter, MethodRouter, on};
use futures_util::future::BoxFuture;
use serde_json::Value;
use tandem_state::commerce::ownership::is_ownable;
use tandem_state::config::*;
use utoipa::__dev::{SchemaReferences, Tags};

use super::{Fields, MergePatch, PROVIDER, Served};
use crate::api::Api;
use crate::change::{JsonRequest, WriteRequest};
use crate::freshness::ReadConsistency;
use crate::lists::{Listing, Page};
use crate::page::{List, PageQuery};
use crate::problem::Problem;
use crate::query::Path;
use crate::response::{JsonResponse, NoContent};
use crate::route_table::{Access, BodyLimit, Handler, ListKind, RouteTable};
use crate::routes::Shared;
use crate::session::Session;
use crate::warnings::Warned;

type Read<T> = Result<JsonResponse<T>, Problem>;
type Written<T> = BoxFuture<'static, Result<Warned<T>, Problem>>;
/// A tenant's name and a resource's key.
type Place = (String, String);

/// The operations of one resource type.
#[derive(Clone, Copy)]
struct Operations {
    list: for<'a> fn(&'a Session, &str, &PageQuery) -> Result<Page<'a>, Problem>,
    show: fn(&Session, &str, &str) -> Read<Value>,
    put: fn(Shared, Place, JsonRequest<Fields>) -> Written<JsonResponse<Value>>,
    remove: fn(Shared, Place, WriteRequest) -> Written<NoContent>,
}

impl Operations {
    fn of<T: ResourceTable>() -> Operations {
        Operations {
            list: super::list::<T>,
            show: super::show::<T>,
            put: |api, place, change| Box::pin(async move { super::put::<T>(&api, place, change).await }),
            remove: |api, place, change| {
                Box::pin(async move { super::remove::<T>(&api, place, change).await })
            },
        }
    }

    fn for_tenants(self, verb: Verb, method: MethodFilter) -> MethodRouter<Api> {
        match verb {
            Verb::List => on(method, move |list: Listing, Path(tenant): Path<String>| {
                list.rows(move |session, page| (self.list)(session, &tenant, page))
            }),
            Verb::Show => on(method, move |session: Session, Path((tenant, key)): Path<Place>| async move {
                (self.show)(&session, &tenant, &key)
            }),
            Verb::Put => {
                on(method, move |api: Shared, Path(place): Path<Place>, change: JsonRequest<Fields>| {
                    (self.put)(api, place, change)
                })
            }
            Verb::Remove => on(method, move |api: Shared, Path(place): Path<Place>, change: WriteRequest| {
                (self.remove)(api, place, change)
            }),
        }
    }

    fn for_provider(self, verb: Verb, method: MethodFilter) -> MethodRouter<Api> {
        match verb {
            Verb::List => on(method, move |list: Listing| {
                list.rows(move |session, page| (self.list)(session, PROVIDER, page))
            }),
            Verb::Show => on(method, move |session: Session, Path(key): Path<String>| async move {
                (self.show)(&session, PROVIDER, &key)
            }),
            Verb::Put => {
                on(method, move |api: Shared, Path(key): Path<String>, change: JsonRequest<Fields>| {
                    (self.put)(api, (PROVIDER.to_owned(), key), change)
                })
            }
            Verb::Remove => on(method, move |api: Shared, Path(key): Path<String>, change: WriteRequest| {
                (self.remove)(api, (PROVIDER.to_owned(), key), change)
            }),
        }
    }
}

#[derive(Clone, Copy)]
enum Verb {
    List,
    Show,
    /// `PUT` or `PATCH`.
    Put,
    Remove,
}

#[derive(Clone, Copy)]
enum Owner {
    Tenant,
    Provider,
}

/// Adds one operation of the type `T`, which `P` describes.
fn add<T: Served, P: utoipa::Path + SchemaReferences + Tags<'static>>(
    table: &mut RouteTable,
    owner: Owner,
    verb: Verb,
) {
    let (role, body, list) = match verb {
        Verb::List => (T::READ, BodyLimit::None, ListKind::Paged),
        Verb::Show => (T::READ, BodyLimit::None, ListKind::No),
        Verb::Put => (T::WRITE, T::BODY, ListKind::No),
        Verb::Remove => (T::WRITE, BodyLimit::None, ListKind::No),
    };
    let operations = Operations::of::<T>();
    let (mut handler, access) = match owner {
        Owner::Tenant => {
            (Handler::of::<P>(|method| operations.for_tenants(verb, method)), Access::Role(role))
        }
        Owner::Provider => {
            let access = if is_ownable(T::KIND) { Access::RESELLER } else { Access::OPERATOR };
            (Handler::of::<P>(|method| operations.for_provider(verb, method)), access)
        }
    };
    // A list's name has dashes in its path: `/v1/rate-decks`.
    handler.path = handler.path.replace('_', "-");
    table.route(handler, access, body, list);
}

/// The parts of a resource type that complete its schema in the OpenAPI document.
pub(crate) struct ResourceSchema {
    pub(crate) name: String,
    /// The field that a body may omit, because the path gives it.
    pub(crate) key: &'static str,
    /// The read-only counters.
    pub(crate) counters: &'static [StatField],
    /// The read-only live state.
    pub(crate) live: &'static [LiveField],
}

fn schema_of<T: Resource>() -> ResourceSchema {
    ResourceSchema { name: T::name().into_owned(), key: T::KEY, counters: T::STATS, live: T::LIVE_FIELDS }
}

/// Describes the operations of each type, and defines `add_to` and `schemas`.
macro_rules! routes_of {
    ($scope:expr, $root:literal, $owner:literal, $params:tt; $($list:ident $type:ident,)*) => {
        $(describe!($root, $owner, $params; $list $type);)*

        pub(super) fn add_to(table: &mut RouteTable) {
            $(
                add::<$type, $list::__path_list>(table, $scope, Verb::List);
                add::<$type, $list::__path_show>(table, $scope, Verb::Show);
                add::<$type, $list::__path_put>(table, $scope, Verb::Put);
                add::<$type, $list::__path_patch>(table, $scope, Verb::Put);
                add::<$type, $list::__path_remove>(table, $scope, Verb::Remove);
            )*
        }

        pub(super) fn schemas() -> Vec<ResourceSchema> {
            vec![$(schema_of::<$type>()),*]
        }
    };
}

macro_rules! describe {
    ($root:literal, $owner:literal, [$($params:tt)*]; $list:ident $type:ident) => {
        #[allow(dead_code, reason = "the functions only carry the descriptions")]
        mod $list {
            use super::*;

            #[utoipa::path(get, path = concat!($root, stringify!($list)), tag = stringify!($list),
                summary = concat!("List the ", stringify!($list), $owner),
                params($($params)* PageQuery, ReadConsistency), responses((status = 200, body = List<$type>)))]
            pub(super) fn list() {}

            #[utoipa::path(get, path = concat!($root, stringify!($list), "/{key}"), tag = stringify!($list),
                summary = concat!("Get one of the ", stringify!($list), $owner),
                params($($params)* ("key" = String, Path), ReadConsistency), responses((status = 200, body = $type)))]
            pub(super) fn show() {}

            #[utoipa::path(put, path = concat!($root, stringify!($list), "/{key}"), tag = stringify!($list),
                summary = concat!("Create or replace one of the ", stringify!($list), $owner),
                description = "The body may omit the key, which is in the path. Read-only fields are ignored.",
                params($($params)* ("key" = String, Path)), request_body = $type,
                responses((status = 200, body = $type)))]
            pub(super) fn put() {}

            #[utoipa::path(patch, path = concat!($root, stringify!($list), "/{key}"), tag = stringify!($list),
                summary = concat!("Change fields of one of the ", stringify!($list), $owner),
                params($($params)* ("key" = String, Path)),
                request_body(content = MergePatch, content_type = "application/merge-patch+json"),
                responses((status = 200, body = $type)))]
            pub(super) fn patch() {}

            #[utoipa::path(delete, path = concat!($root, stringify!($list), "/{key}"), tag = stringify!($list),
                summary = concat!("Delete one of the ", stringify!($list), $owner),
                description = "Fails while another resource refers to it.",
                params($($params)* ("key" = String, Path)),
                responses((status = 204, description = "The resource is deleted")))]
            pub(super) fn remove() {}
        }
    };
}

/// Tenants and the provider have a module each, because some lists belong to both.
mod of_tenants {
    use super::*;

    macro_rules! rows {
        ($($number:tt $list:ident $type:ident since $since:tt,)*) => {
            routes_of!(Owner::Tenant, "/v1/tenants/{tenant}/", " of a tenant", [("tenant" = String, Path),];
                $($list $type,)*);
        };
    }

    tandem_state::for_each_tenant_resource!(rows);
}

mod of_provider {
    use super::*;

    macro_rules! rows {
        ($($number:tt $list:ident $type:ident since $since:tt,)*) => {
            routes_of!(Owner::Provider, "/v1/", " of the provider", []; $($list $type,)*);
        };
    }

    tandem_state::for_each_provider_resource!(rows);
}

/// Adds the routes of all resource types.
pub(crate) fn add_to(table: &mut RouteTable) {
    of_tenants::add_to(table);
    of_provider::add_to(table);
}

/// The schema of each resource type. A type that tenants and the provider have occurs twice.
pub(crate) fn schemas() -> impl Iterator<Item = ResourceSchema> {
    let own_routes = [schema_of::<Tenant>(), schema_of::<ScheduledCall>()];
    own_routes.into_iter().chain(of_tenants::schemas()).chain(of_provider::schemas())
}
