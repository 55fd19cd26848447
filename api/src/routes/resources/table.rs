//! The paths and OpenAPI descriptions of the generic CRUD routes.
//!
//! All resource types share the same eight handlers, which call the type's [`Operations`]. A handler for each type would
//! make the compiler instantiate the router's machinery again for each.

use axum::routing::get;
use futures_util::future::BoxFuture;
use serde_json::Value;
use tandem_state::config::*;
use utoipa::__dev::{SchemaReferences, Tags};

use super::{Fields, MergePatch, PROVIDER};
use crate::api::Api;
use crate::change::{JsonRequest, WriteRequest};
use crate::freshness::ReadConsistency;
use crate::page::{List, PageQuery};
use crate::problem::Problem;
use crate::query::{Path, Query};
use crate::response::{JsonResponse, NoContent};
use crate::route_table::{Operation, RouteTable};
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
    list: fn(&Session, &str, &PageQuery) -> Read<List<Value>>,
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

    fn add_for_tenants(
        self,
        router: RouteTable<Api>,
        all: Vec<Operation>,
        one: Vec<Operation>,
    ) -> RouteTable<Api> {
        let list = move |session: Session, Path(tenant): Path<String>, Query(page): Query<PageQuery>| async move {
            (self.list)(&session, &tenant, &page)
        };
        let show = move |session: Session, Path((tenant, key)): Path<Place>| async move {
            (self.show)(&session, &tenant, &key)
        };
        let put = move |api: Shared, Path(place): Path<Place>, change: JsonRequest<Fields>| {
            (self.put)(api, place, change)
        };
        let remove = move |api: Shared, Path(place): Path<Place>, change: WriteRequest| {
            (self.remove)(api, place, change)
        };
        let router = router.routes((all, get(list)));
        router.routes((one, get(show).put(put).patch(put).delete(remove)))
    }

    fn add_for_provider(
        self,
        router: RouteTable<Api>,
        all: Vec<Operation>,
        one: Vec<Operation>,
    ) -> RouteTable<Api> {
        let list = move |session: Session, Query(page): Query<PageQuery>| async move {
            (self.list)(&session, PROVIDER, &page)
        };
        let show = move |session: Session, Path(key): Path<String>| async move {
            (self.show)(&session, PROVIDER, &key)
        };
        let put = move |api: Shared, Path(key): Path<String>, change: JsonRequest<Fields>| {
            (self.put)(api, (PROVIDER.to_owned(), key), change)
        };
        let remove = move |api: Shared, Path(key): Path<String>, change: WriteRequest| {
            (self.remove)(api, (PROVIDER.to_owned(), key), change)
        };
        let router = router.routes((all, get(list)));
        router.routes((one, get(show).put(put).patch(put).delete(remove)))
    }
}

/// A generic operation. A list's name has dashes in its path: `/v1/rate-decks`.
fn operation<P: utoipa::Path + SchemaReferences + Tags<'static>>() -> Operation {
    let mut operation = Operation::of::<P>();
    operation.path = operation.path.replace('_', "-");
    operation
}

/// A resource type's schema name, and its read-only fields: counters and live state.
type ReadOnlyFields = (String, &'static [StatField], &'static [LiveField]);

fn read_only_fields_of<T: Resource>() -> ReadOnlyFields {
    (T::name().into_owned(), T::STATS, T::LIVE_FIELDS)
}

/// Describes the five operations of each type, and defines `add_to` and `read_only_fields`.
macro_rules! routes_of {
    ($add:ident, $root:literal, $owner:literal, $params:tt; $($list:ident $type:ident,)*) => {
        $(describe!($root, $owner, $params; $list $type);)*

        pub(super) fn add_to(mut router: RouteTable<Api>) -> RouteTable<Api> {
            $(
                let all = vec![operation::<$list::__path_list>()];
                let one = vec![
                    operation::<$list::__path_show>(),
                    operation::<$list::__path_put>(),
                    operation::<$list::__path_patch>(),
                    operation::<$list::__path_remove>(),
                ];
                router = Operations::of::<$type>().$add(router, all, one);
            )*
            router
        }

        pub(super) fn read_only_fields() -> Vec<ReadOnlyFields> {
            vec![$(read_only_fields_of::<$type>()),*]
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
        ($($number:tt $list:ident $type:ident,)*) => {
            routes_of!(add_for_tenants, "/v1/tenants/{tenant}/", " of a tenant", [("tenant" = String, Path),];
                $($list $type,)*);
        };
    }

    tandem_state::for_each_tenant_resource!(rows);
}

mod of_provider {
    use super::*;

    macro_rules! rows {
        ($($number:tt $list:ident $type:ident,)*) => {
            routes_of!(add_for_provider, "/v1/", " of the provider", []; $($list $type,)*);
        };
    }

    tandem_state::for_each_provider_resource!(rows);
}

/// Adds the routes of all resource types.
pub(crate) fn add_to(router: RouteTable<Api>) -> RouteTable<Api> {
    of_provider::add_to(of_tenants::add_to(router))
}

/// The read-only fields of each resource type. A type that tenants and the provider have occurs twice.
pub(crate) fn read_only_fields() -> impl Iterator<Item = ReadOnlyFields> {
    let own_routes = [read_only_fields_of::<Tenant>(), read_only_fields_of::<ScheduledCall>()];
    own_routes.into_iter().chain(of_tenants::read_only_fields()).chain(of_provider::read_only_fields())
}
