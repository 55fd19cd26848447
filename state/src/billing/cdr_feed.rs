//! Servers of the provider that are told of each CDR.

use serde::{Deserialize, Serialize};
use tandem_encoding::Record;
use utoipa::ToSchema;

use crate::bounds::{CDR_FEEDS_MAX, URI_MAX};
use crate::config::{Edge, Resource, Unfit, check_name};
use crate::tenants::device::Secret;

/// Where CDRs are sent, in their order, each at least once. It begins with those that are made after it.
#[derive(Debug, Clone, Default, PartialEq, Eq, Record, Serialize, Deserialize, ToSchema)]
#[serde(default, deny_unknown_fields)]
pub struct CdrFeed {
    /// Such as `billing`.
    #[n(1)]
    pub name: String,
    /// `http://` or `https://`: they are posted there. Left out, each node writes them into files: a day's are
    /// `cdrs/NAME/2026-12-24.csv` in its data directory.
    #[n(2)]
    #[serde(skip_serializing_if = "String::is_empty")]
    pub url: String,
    /// How they are written.
    #[n(3)]
    pub format: CdrFormat,
    /// By which the server proves that they come from here; drawn when left out.
    #[n(4)]
    #[serde(skip_serializing_if = "Secret::is_none")]
    #[schema(write_only)]
    pub secret: Secret,
}

/// How CDRs are written.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Record, Serialize, Deserialize, ToSchema)]
#[serde(rename_all = "lowercase")]
pub enum CdrFormat {
    /// `{"items": [...]}`, each as `/v1/cdrs` has it.
    #[default]
    #[n(1)]
    Json,
    /// One line each, behind one with the names of the columns.
    #[n(2)]
    Csv,
    /// Tab separated, in the tenant's time.
    #[n(3)]
    Classic,
}

impl CdrFeed {
    /// It is no server, but a folder at each node.
    pub fn is_of_files(&self) -> bool {
        self.url.is_empty()
    }
}

impl Resource for CdrFeed {
    const NOUN: &'static str = "CDR feed";
    const KEY: &'static str = "name";
    const SECRETS: &'static [&'static str] = &["secret"];
    const IS_OF_PROVIDER: bool = true;
    const MAX: usize = CDR_FEEDS_MAX;

    fn key(&self) -> &str {
        &self.name
    }

    fn is_granted(_: &str) -> bool {
        true
    }

    fn check(&self) -> Result<(), Unfit> {
        check_name("name", &self.name)?;
        let is_web = ["http://", "https://"].iter().any(|scheme| self.url.starts_with(scheme));
        let is_plain = self.url.bytes().all(|b| b.is_ascii_graphic());
        if self.is_of_files() {
            // It is the name of a folder.
            return match self.name.starts_with('.') {
                true => Err(Unfit::new("name", "begins with a dot")),
                false => Ok(()),
            };
        }
        if !is_web || !is_plain || self.url.len() > URI_MAX {
            return Err(Unfit::new("url", "is no http:// or https:// address"));
        }
        if !(16..=128).contains(&self.secret.0.len()) {
            return Err(Unfit::new("secret", "has fewer than 16 or more than 128 bytes"));
        }
        Ok(())
    }

    fn complete(&mut self, former: Option<&CdrFeed>, _domain: &str, edge: &dyn Edge) -> Result<(), Unfit> {
        if self.secret.is_none() && !self.is_of_files() {
            self.secret = former.map_or_else(|| Secret(edge.draw()), |former| former.secret.clone());
        }
        Ok(())
    }

    fn conceal(&mut self) {
        self.secret = Secret::default();
    }
}
