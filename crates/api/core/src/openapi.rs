//! The OpenAPI document. It is generated from the routes and from the doc comments of their types.
//!
//! The doc comment of a field has the form "Title. Description. Default: `x`. Example: `JSON`." The
//! published document has these parts under their own keys, and a test fails if a field lacks one.

mod conditions;
mod corrections;
mod events;
mod export;
mod fields;
mod operations;

use std::sync::OnceLock;

use serde_json::Value;
use utoipa::openapi::schema::SchemaType;
use utoipa::openapi::security::{Http, HttpAuthScheme, SecurityRequirement, SecurityScheme};
use utoipa::openapi::{
    ArrayBuilder, Components, ContactBuilder, Content, InfoBuilder, ObjectBuilder, OpenApi, Ref, RefOr,
    ResponseBuilder, Schema, Type,
};

use crate::problem::Problem;
use crate::resources::{self, ResourceSchema};
use crate::route_table::RouteTable;

/// The routes and schemas of this API.
pub fn openapi() -> &'static OpenApi {
    static DOCUMENT: OnceLock<OpenApi> = OnceLock::new();
    DOCUMENT.get_or_init(|| complete(RouteTable::get().describe()))
}

/// The OpenAPI 3.1 document as `/v1/openapi.json` serves it: [`openapi`] with titles, examples and roles.
pub fn published() -> &'static Value {
    static PUBLISHED: OnceLock<Value> = OnceLock::new();
    PUBLISHED.get_or_init(|| {
        let mut document = serde_json::to_value(openapi()).unwrap_or_default();
        crate::lists::routes::document(&mut document);
        fields::annotate(&mut document);
        corrections::apply(&mut document);
        events::describe(&mut document);
        export::describe(&mut document);
        operations::annotate(&mut document);
        conditions::describe(&mut document);
        document
    })
}

/// The committed copy of [`published`], which `src/reference.rs` compares with it. Unit tests read this one, because
/// most routes are in other crates.
#[cfg(test)]
fn committed() -> &'static Value {
    static COMMITTED: OnceLock<Value> = OnceLock::new();
    COMMITTED.get_or_init(|| {
        let path = concat!(env!("CARGO_MANIFEST_DIR"), "/../../../console/openapi.json");
        serde_json::from_slice(&std::fs::read(path).expect("the document")).expect("JSON")
    })
}

/// Adds what the routes do not declare: the API's description, the token scheme, and the error response.
fn complete(mut document: OpenApi) -> OpenApi {
    let description =
        "A multi-tenant SIP softswitch. Use any node; X-Tandem-Applied gives a response's Raft log position.";
    document.info = InfoBuilder::new()
        .title("Tandem")
        .version(env!("CARGO_PKG_VERSION"))
        .description(Some(description))
        .contact(Some(ContactBuilder::new().name(Some("The operator of this cluster")).build()))
        .build();
    document.security = Some(vec![SecurityRequirement::new("token", Vec::<String>::new())]);
    let components = document.components.get_or_insert_default();
    components.add_security_scheme("token", SecurityScheme::Http(Http::new(HttpAuthScheme::Bearer)));
    let (name, schema) =
        (<Problem as utoipa::ToSchema>::name(), <Problem as utoipa::PartialSchema>::schema());
    components.schemas.insert(name.into_owned(), schema);
    add_read_only_fields(components);
    complete_operations(&mut document);
    document
}

/// Adds the counters and the live state that responses have beside a resource's configuration.
fn add_read_only_fields(components: &mut Components) {
    for ResourceSchema { name, counters, live, .. } in resources::schemas() {
        if let Some(RefOr::T(Schema::Object(list))) = components.schemas.get_mut(&format!("List_{name}")) {
            let items = ArrayBuilder::new().items(Ref::from_schema_name(&name));
            list.properties.insert("items".to_owned(), items.into());
        }
        let Some(RefOr::T(Schema::Object(schema))) = components.schemas.get_mut(&name) else { continue };
        for counter in counters {
            let count = ObjectBuilder::new().schema_type(Type::Integer).read_only(true);
            schema
                .properties
                .insert(counter.name.to_owned(), count.description(Some(counter.description)).into());
        }
        for field in live {
            let value = ObjectBuilder::new().schema_type(SchemaType::AnyValue).read_only(true);
            let value = value.description(Some(field.description));
            schema.properties.entry(field.name.to_owned()).or_insert_with(|| value.into());
        }
    }
}

/// Gives each operation an ID and the default error response.
fn complete_operations(document: &mut OpenApi) {
    let problem = ResponseBuilder::new()
        .description("An error, as RFC 9457 problem details")
        .content("application/problem+json", Content::new(Some(Ref::from_schema_name("Problem"))))
        .build();
    for (path, item) in &mut document.paths.paths {
        let suffix = path
            .trim_start_matches("/v1")
            .replace(['{', '}'], "")
            .replace(['/', '-', '.'], "_")
            .to_lowercase();
        let operations = [
            ("get", &mut item.get),
            ("put", &mut item.put),
            ("patch", &mut item.patch),
            ("post", &mut item.post),
            ("delete", &mut item.delete),
        ];
        for (verb, operation) in operations {
            let Some(operation) = operation else { continue };
            operation.operation_id = Some(format!("{verb}{suffix}"));
            for response in operation.responses.responses.values_mut() {
                if let RefOr::T(response) = response
                    && response.description.is_empty()
                {
                    response.description = "Success".to_owned();
                }
            }
            operation.responses.responses.insert("default".to_owned(), problem.clone().into());
        }
    }
}
