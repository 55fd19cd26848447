//! The paths and OpenAPI descriptions of the generic CRUD routes. All resource types share the same handlers, and fill
//! in the same templates of descriptions.

use axum::routing::{MethodFilter, MethodRouter, on};
use tandem_state::commerce::ownership::is_ownable;
use tandem_state::config::*;
use utoipa::PartialSchema;
use utoipa::openapi::path::Operation;
use utoipa::openapi::{Ref, RefOr, Required};

use super::{Fields, MergePatch, PROVIDER, Served};
use crate::api::Api;
use crate::api::Shared;
use crate::change::{JsonRequest, WriteRequest};
use crate::freshness::ReadConsistency;
use crate::lists::Listing;
use crate::page::{List, PageQuery};
use crate::query::Path;
use crate::route_table::{Access, BodyLimit, Handler, ListKind, RouteTable, Schemas};
use crate::session::Session;

/// A tenant's name and a resource's key.
type Place = (String, String);

#[derive(Clone, Copy)]
enum Verb {
    List,
    Show,
    /// `PUT` or `PATCH`.
    Put,
    Remove,
}

fn for_tenants(kind: Kind, verb: Verb, method: MethodFilter) -> MethodRouter<Api> {
    match verb {
        Verb::List => on(method, move |list: Listing, Path(tenant): Path<String>| {
            list.rows(move |session, page| super::list(session, kind, &tenant, page))
        }),
        Verb::Show => on(method, move |session: Session, Path((tenant, key)): Path<Place>| async move {
            super::show(&session, kind, &tenant, &key)
        }),
        Verb::Put => {
            on(method, move |api: Shared, Path(place): Path<Place>, change: JsonRequest<Fields>| async move {
                super::put(&api, kind, place, change).await
            })
        }
        Verb::Remove => {
            on(method, move |api: Shared, Path(place): Path<Place>, change: WriteRequest| async move {
                super::remove(&api, kind, place, change).await
            })
        }
    }
}

fn for_provider(kind: Kind, verb: Verb, method: MethodFilter) -> MethodRouter<Api> {
    match verb {
        Verb::List => on(method, move |list: Listing| {
            list.rows(move |session, page| super::list(session, kind, PROVIDER, page))
        }),
        Verb::Show => on(method, move |session: Session, Path(key): Path<String>| async move {
            super::show(&session, kind, PROVIDER, &key)
        }),
        Verb::Put => {
            on(method, move |api: Shared, Path(key): Path<String>, change: JsonRequest<Fields>| async move {
                super::put(&api, kind, (PROVIDER.to_owned(), key), change).await
            })
        }
        Verb::Remove => {
            on(method, move |api: Shared, Path(key): Path<String>, change: WriteRequest| async move {
                super::remove(&api, kind, (PROVIDER.to_owned(), key), change).await
            })
        }
    }
}

/// The parameters of one type's routes.
#[derive(Clone, Copy)]
struct Routes {
    kind: Kind,
    list: &'static str,
    read: Access,
    write: Access,
    body: BodyLimit,
    /// Adds the type's schemas, and returns its name.
    schemas: fn(&mut Schemas) -> String,
}

impl Routes {
    fn of<T: Served>(list: &'static str) -> Routes {
        let schemas = |schemas: &mut Schemas| {
            let name = T::name().into_owned();
            schemas.push((name.clone(), T::schema()));
            T::schemas(schemas);
            name
        };
        Routes {
            kind: T::KIND,
            list,
            read: Access::Role(T::READ),
            write: Access::Role(T::WRITE),
            body: T::BODY,
            schemas,
        }
    }

    fn of_provider(self) -> Routes {
        let access = if is_ownable(self.kind) { Access::RESELLER } else { Access::OPERATOR };
        Routes { read: access, write: access, ..self }
    }

    fn add(self, table: &mut RouteTable, verb: Verb, mut handler: Handler) {
        // A list's name has dashes in its path: `/v1/rate-decks`.
        handler.path = handler.path.replace("LIST", &self.list.replace('_', "-"));
        let template = handler.describe;
        handler.describe = Box::new(move |schemas| self.fill_in(template(schemas), schemas));
        match verb {
            Verb::List => table.route(handler, self.read, BodyLimit::None, ListKind::Paged),
            Verb::Show => table.route(handler, self.read, BodyLimit::None, ListKind::No),
            Verb::Put => table.route(handler, self.write, self.body, ListKind::No),
            Verb::Remove => table.route(handler, self.write, BodyLimit::None, ListKind::No),
        };
    }

    /// Replaces `LIST` and `TYPE` in a template.
    fn fill_in(self, mut operation: Operation, schemas: &mut Schemas) -> Operation {
        let name = (self.schemas)(schemas);
        // `add_read_only_fields` gives the list its items.
        schemas.push((format!("List_{name}"), List::<String>::schema()));
        operation.tags = Some(vec![self.list.to_owned()]);
        operation.summary = operation.summary.map(|summary| summary.replace("LIST", self.list));
        let request = operation.request_body.iter_mut().filter_map(inline).flat_map(|body| {
            body.required = Some(Required::True);
            body.content.values_mut()
        });
        let responses = operation.responses.responses.values_mut().filter_map(inline);
        for content in request.chain(responses.flat_map(|one| one.content.values_mut())).filter_map(inline) {
            if let Some(RefOr::Ref(Ref { ref_location, .. })) = &mut content.schema {
                *ref_location = ref_location.replace("TYPE", &name);
            }
        }
        operation
    }
}

fn inline<T>(part: &mut RefOr<T>) -> Option<&mut T> {
    match part {
        RefOr::T(part) => Some(part),
        RefOr::Ref(_) => None,
    }
}

macro_rules! templates {
    ($module:ident, $serve:ident, $path:literal, $owner:literal, [$($params:tt)*]) => {
        #[allow(dead_code, reason = "the functions only carry the descriptions")]
        mod $module {
            use super::*;

            #[utoipa::path(get, path = $path, summary = concat!("List the LIST", $owner),
                params($($params)* PageQuery, ReadConsistency),
                responses((status = 200, body = ref("#/components/schemas/List_TYPE"))))]
            fn list() {}

            #[utoipa::path(get, path = concat!($path, "/{key}"), summary = concat!("Get one of the LIST", $owner),
                params($($params)* ("key" = String, Path), ReadConsistency),
                responses((status = 200, body = ref("#/components/schemas/TYPE"))))]
            fn show() {}

            #[utoipa::path(put, path = concat!($path, "/{key}"),
                summary = concat!("Create or replace one of the LIST", $owner),
                description = "The body may omit the key, which is in the path. Read-only fields are ignored.",
                params($($params)* ("key" = String, Path)), request_body = ref("#/components/schemas/TYPE"),
                responses((status = 200, body = ref("#/components/schemas/TYPE"))))]
            fn put() {}

            #[utoipa::path(patch, path = concat!($path, "/{key}"),
                summary = concat!("Change fields of one of the LIST", $owner),
                params($($params)* ("key" = String, Path)),
                request_body(content = MergePatch, content_type = "application/merge-patch+json"),
                responses((status = 200, body = ref("#/components/schemas/TYPE"))))]
            fn patch() {}

            #[utoipa::path(delete, path = concat!($path, "/{key}"), summary = concat!("Delete one of the LIST", $owner),
                description = "Fails while another resource refers to it.",
                params($($params)* ("key" = String, Path)),
                responses((status = 204, description = "The resource is deleted")))]
            fn remove() {}

            pub(super) fn add(table: &mut RouteTable, routes: Routes) {
                let serve = |verb| move |method| $serve(routes.kind, verb, method);
                routes.add(table, Verb::List, Handler::of::<__path_list>(serve(Verb::List)));
                routes.add(table, Verb::Show, Handler::of::<__path_show>(serve(Verb::Show)));
                routes.add(table, Verb::Put, Handler::of::<__path_put>(serve(Verb::Put)));
                routes.add(table, Verb::Put, Handler::of::<__path_patch>(serve(Verb::Put)));
                routes.add(table, Verb::Remove, Handler::of::<__path_remove>(serve(Verb::Remove)));
            }
        }
    };
}

templates!(
    of_tenants,
    for_tenants,
    "/v1/tenants/{tenant}/LIST",
    " of a tenant",
    [("tenant" = String, Path),]
);
templates!(of_provider, for_provider, "/v1/LIST", " of the provider", []);

/// Adds the routes of all resource types.
pub fn add_to(table: &mut RouteTable) {
    macro_rules! of_tenants {
        ($($number:tt $list:ident $type:ident since $since:tt,)*) => {
            $(of_tenants::add(table, Routes::of::<$type>(stringify!($list)));)*
        };
    }
    macro_rules! of_provider {
        ($($number:tt $list:ident $type:ident since $since:tt,)*) => {
            $(of_provider::add(table, Routes::of::<$type>(stringify!($list)).of_provider());)*
        };
    }
    tandem_state::for_each_tenant_resource!(of_tenants);
    tandem_state::for_each_provider_resource!(of_provider);
}

/// The parts of a resource type that complete its schema in the OpenAPI document.
pub struct ResourceSchema {
    pub name: String,
    /// The field that a body may omit, because the path gives it.
    pub key: &'static str,
    /// The read-only counters.
    pub(crate) counters: &'static [StatField],
    /// The read-only live state.
    pub live: &'static [LiveField],
}

fn schema_of<T: Resource>() -> ResourceSchema {
    ResourceSchema { name: T::name().into_owned(), key: T::KEY, counters: T::STATS, live: T::LIVE_FIELDS }
}

/// The schema of each resource type. A type that tenants and the provider have occurs twice.
pub fn schemas() -> impl Iterator<Item = ResourceSchema> {
    let mut all = vec![schema_of::<Tenant>(), schema_of::<ScheduledCall>()];
    macro_rules! rows {
        ($($number:tt $list:ident $type:ident since $since:tt,)*) => {
            all.extend([$(schema_of::<$type>()),*]);
        };
    }
    tandem_state::for_each_tenant_resource!(rows);
    tandem_state::for_each_provider_resource!(rows);
    all.into_iter()
}
