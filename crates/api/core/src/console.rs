//! The web console's static files. `build.rs` embeds them, and every node serves them.

use std::collections::BTreeMap;
use std::path::Path;
use std::sync::OnceLock;

use axum::http::{HeaderMap, HeaderName, Method, StatusCode, Uri, header};
use axum::response::{IntoResponse, Response};
use serde_json::{Map, Value, json};
use sha2::{Digest as _, Sha256};
use tandem_state::config::Brand;

use crate::api::Shared;
use crate::problem::Problem;
use crate::route_table::{Access, BodyLimit, ListKind, RouteTable, handler};
use crate::token::hex;

/// Name and content of each file. Empty if the build machine had no Node.js.
const EMBEDDED: &[(&str, &[u8])] = include!(concat!(env!("OUT_DIR"), "/console.rs"));
/// The folder that a development build reads instead, at the first request.
const ON_DISK: Option<&str> = if cfg!(feature = "console-from-disk") {
    Some(concat!(env!("CARGO_MANIFEST_DIR"), "/../../../console/dist"))
} else {
    None
};

pub fn add_to(table: &mut RouteTable) {
    table.route(handler!(api_reference), Access::Public, BodyLimit::None, ListKind::No);
}

struct File {
    content: &'static [u8],
    etag: String,
}

type Files = BTreeMap<String, File>;

async fn files() -> &'static Files {
    static FILES: OnceLock<Files> = OnceLock::new();
    crate::workers::built(&FILES, read_files).await
}

fn read_files() -> Files {
    let etag = |content| format!("\"{}\"", hex(Sha256::digest(content).get(..16).unwrap_or_default()));
    let mut files: Vec<_> = EMBEDDED.iter().map(|&(name, content)| (name.to_owned(), content)).collect();
    if let Some(folder) = ON_DISK {
        read_folder(Path::new(folder), "", &mut files);
    }
    files.into_iter().map(|(name, content)| (name, File { content, etag: etag(content) })).collect()
}

fn read_folder(folder: &Path, prefix: &str, files: &mut Vec<(String, &'static [u8])>) {
    for entry in std::fs::read_dir(folder).into_iter().flatten().flatten() {
        let name = format!("{prefix}{}", entry.file_name().display());
        match std::fs::read(entry.path()) {
            Ok(_) if name.starts_with('.') => {}
            Ok(content) => files.push((name, content.leak())),
            Err(_) => read_folder(&entry.path(), &format!("{name}/"), files),
        }
    }
}

/// Whether this binary was built with the console.
pub fn has_console() -> bool {
    !EMBEDDED.is_empty() || ON_DISK.is_some_and(|folder| Path::new(folder).join(INDEX_PAGE).exists())
}

const INDEX_PAGE: &str = "index.html";
const MANIFEST: &str = "manifest.webmanifest";
/// The Content Security Policy: only the console's own files run, and no site may frame it. `connect-src` is open
/// because the browser phone and API requests go to any node.
const CONTENT_SECURITY_POLICY: &str = "default-src 'self'; connect-src 'self' http: https: ws: wss:; style-src 'self' \
    'unsafe-inline'; \
    img-src 'self' data:; media-src 'self' blob:; object-src 'none'; base-uri 'none'; form-action 'self'; \
    frame-ancestors 'none'";
pub(crate) const SECURITY_HEADERS: [(HeaderName, &str); 4] = [
    (header::CONTENT_SECURITY_POLICY, CONTENT_SECURITY_POLICY),
    (header::X_CONTENT_TYPE_OPTIONS, "nosniff"),
    (header::REFERRER_POLICY, "no-referrer"),
    (header::CACHE_CONTROL, "no-cache"),
];
const NOT_BUILT_PAGE: &str = "<!doctype html><html lang=\"en\"><meta charset=\"utf-8\"><title>Tandem</title>\
    <p>This binary was built without the console: install Node.js 20 or later and build it again.</html>";

/// The fallback for paths that are not API routes.
pub(crate) async fn fallback(api: Shared, method: Method, uri: Uri, headers: HeaderMap) -> Response {
    let is_manifest = method == Method::GET && uri.path().strip_prefix('/') == Some(MANIFEST);
    let files = files().await;
    let branded =
        is_manifest.then(|| branded_manifest(files, crate::brands::at_host(&api.cluster.view(), &headers)?));
    branded.flatten().unwrap_or_else(|| serve(files, method, uri, headers))
}

/// The web app's manifest with a brand's name, colour and icon.
fn branded_manifest(files: &Files, brand: &Brand) -> Option<Response> {
    let mut fields: Map<String, Value> = serde_json::from_slice(files.get(MANIFEST)?.content).ok()?;
    fields.insert("name".to_owned(), json!(brand.name));
    fields.extend(brand.color.iter().map(|color| ("theme_color".to_owned(), json!(color))));
    let icon = brand.icon.as_ref().or(brand.logo.as_ref());
    fields.extend(icon.map(|icon| ("icons".to_owned(), json!([{"src": icon, "sizes": "any"}]))));
    let kind = [(header::CONTENT_TYPE, "application/manifest+json")];
    Some((SECURITY_HEADERS, kind, Value::Object(fields).to_string()).into_response())
}

/// Serves a static file, or `index.html` for a client-side route.
fn serve(files: &Files, method: Method, uri: Uri, headers: HeaderMap) -> Response {
    let path = uri.path().trim_start_matches('/');
    // A nested path may end in an e-mail address or a network, so a dot marks a file only at the top level.
    let is_file = path.starts_with("assets/") || (path.contains('.') && !path.contains('/'));
    let is_page = !is_file && !["v1/", "provision/", "."].iter().any(|prefix| path.starts_with(prefix));
    let name = if is_page { INDEX_PAGE } else { path };
    let is_read = matches!(method, Method::GET | Method::HEAD);
    match files.get(name).filter(|_| is_read) {
        Some(plain) => file_response(files, name, plain, &headers),
        None if is_read && path.is_empty() => {
            (SECURITY_HEADERS, [(header::CONTENT_TYPE, "text/html; charset=utf-8")], NOT_BUILT_PAGE)
                .into_response()
        }
        None => Problem::not_found(format!("no such path: {}", uri.path())).into_response(),
    }
}

/// Browse the API reference
///
/// Returns a page that shows this description of the API. No token is required.
#[utoipa::path(get, path = "/v1/docs", tag = "health", security(()),
    responses((status = 200, description = "The API reference", body = String, content_type = "text/html")))]
pub(crate) async fn api_reference(headers: HeaderMap) -> Response {
    serve(files().await, Method::GET, Uri::from_static("/"), headers)
}

/// Responds with 304 if the ETag matches, and otherwise with the file, Brotli-compressed if the browser accepts that.
fn file_response(files: &Files, name: &str, plain: &File, headers: &HeaderMap) -> Response {
    let has = |name: HeaderName, wanted: &str| {
        let values = headers.get_all(name).iter().filter_map(|value| value.to_str().ok());
        values
            .flat_map(|value| value.split(','))
            .any(|one| one.split(';').next().map(str::trim) == Some(wanted))
    };
    let tag = plain.etag.clone();
    let kind = match name.rsplit('.').next() {
        Some("html") => "text/html; charset=utf-8",
        Some("js") => "text/javascript; charset=utf-8",
        Some("css") => "text/css; charset=utf-8",
        Some("svg") => "image/svg+xml",
        Some("png") => "image/png",
        Some("webmanifest") => "application/manifest+json",
        Some("wav") => "audio/wav",
        _ => "application/octet-stream",
    };
    let about = [(header::CONTENT_TYPE, kind), (header::VARY, "accept-encoding")];
    if has(header::IF_NONE_MATCH, &tag) {
        return (StatusCode::NOT_MODIFIED, [(header::ETAG, tag)]).into_response();
    }
    let compressed = files.get(format!("{name}.br").as_str()).filter(|_| has(header::ACCEPT_ENCODING, "br"));
    match compressed {
        Some(compressed) => (
            SECURITY_HEADERS,
            about,
            [(header::ETAG, tag)],
            [(header::CONTENT_ENCODING, "br")],
            compressed.content,
        )
            .into_response(),
        None => (SECURITY_HEADERS, about, [(header::ETAG, tag)], plain.content).into_response(),
    }
}
