//! Serves the manual's site, which `make docs` builds and the package installs, at `/manual/`.

use std::path::PathBuf;

use axum::Router;
use axum::extract::{Request, State};
use axum::http::{StatusCode, Uri};
use axum::response::{IntoResponse, Redirect, Response};
use axum::routing::get;
use tower_http::services::ServeDir;

use crate::api::Api;
use crate::console::SECURITY_HEADERS;
use crate::problem::Problem;

/// A folder without this file is not served, so a wrong setting does not publish other files.
const MARKER: &str = "searchindex.js";

/// The folders in which the site may be. The first that has it is served.
#[derive(Debug, Default)]
pub(crate) struct Manual(pub Vec<PathBuf>);

pub(crate) fn routes() -> Router<Api> {
    Router::new()
        .route("/manual", get(Redirect::permanent("/manual/")))
        .route("/manual/", get(serve))
        .route("/manual/{*page}", get(serve))
}

async fn serve(State(api): State<Api>, request: Request) -> Result<Response, Problem> {
    api.manual.serve(request).await
}

impl Manual {
    async fn folder(&self) -> Option<&PathBuf> {
        for folder in &self.0 {
            if tokio::fs::try_exists(folder.join(MARKER)).await.unwrap_or(false) {
                return Some(folder);
            }
        }
        None
    }

    async fn serve(&self, mut request: Request) -> Result<Response, Problem> {
        let absent = "this node has no manual: install the package, or run `make docs` and set `api.manual`";
        let folder = self.folder().await.ok_or_else(|| Problem::not_found(absent))?;
        let path = request.uri().path().to_owned();
        let missing = || Problem::not_found(format!("the manual has no page {path}"));
        let index = if path.ends_with('/') { "index.html" } else { "" };
        let file = format!("{}{index}", path.strip_prefix("/manual").unwrap_or(&path));
        *request.uri_mut() = file.parse::<Uri>().map_err(|_| missing())?;
        match ServeDir::new(folder).append_index_html_on_directories(false).try_call(request).await {
            Ok(file) if file.status() != StatusCode::NOT_FOUND => {
                Ok((SECURITY_HEADERS, file).into_response())
            }
            _ => Err(missing()),
        }
    }
}

#[cfg(test)]
mod tests {
    use axum::body::{Body, to_bytes};

    use super::*;

    async fn page(manual: &Manual, path: &str) -> Option<String> {
        let response = manual.serve(Request::get(path).body(Body::empty()).unwrap()).await.ok()?;
        assert!(response.headers().contains_key("content-security-policy"));
        Some(String::from_utf8(to_bytes(response.into_body(), 100).await.unwrap().to_vec()).unwrap())
    }

    #[tokio::test]
    async fn only_the_files_of_a_built_site_are_served() {
        let root = tempfile::tempdir().unwrap();
        let site = root.path().join("site");
        std::fs::create_dir_all(site.join("guide")).unwrap();
        for file in ["secret", "site/index.html", "site/guide/queues.html"] {
            std::fs::write(root.path().join(file), file).unwrap();
        }
        let manual = Manual(vec![root.path().to_owned(), site.clone()]);
        assert_eq!(page(&manual, "/manual/").await, None, "neither folder is a site");
        std::fs::write(site.join(MARKER), "").unwrap();
        assert_eq!(page(&manual, "/manual/").await.unwrap(), "site/index.html");
        assert_eq!(
            page(&manual, "/manual/guide/queues.html?highlight=a").await.unwrap(),
            "site/guide/queues.html"
        );
        for path in ["/manual/secret", "/manual/../secret", "/manual/%2e%2e/secret", "/manual/guide"] {
            assert_eq!(page(&manual, path).await, None, "{path}");
        }
    }
}
