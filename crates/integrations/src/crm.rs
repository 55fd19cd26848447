//! The client of all CRMs. A [`CrmTemplate`] describes a CRM's API as chains of requests, which this module runs.
//!
//! A chain works on [`Variables`]: the connection's parameters, the facts of the call, and whatever earlier responses
//! have set. Start reading at [`Connection`], and then at `chain`.

mod call;
mod chain;
mod check;
mod json_path;
mod lookup;
mod number;
mod placeholders;
mod request;
mod session;

use std::collections::BTreeMap;
use std::sync::{Arc, LazyLock};

use tandem_state::Counterpart;
use tandem_state::config::{Crm, CrmTemplate};
use tandem_state::{State, TenantId};

pub use call::CallFacts;
pub use check::{check_connection, check_template};
pub use lookup::{Lookup, Record, test_lookup};
pub use number::searchable_number;
pub use session::Session;
pub(crate) use session::Sessions;

/// The values of a chain by name. An empty value counts as missing.
pub type Variables = BTreeMap<String, String>;

const BUILT_IN_SOURCES: [&str; 8] = [
    include_str!("crm/templates/espocrm.json"),
    include_str!("crm/templates/hubspot.json"),
    include_str!("crm/templates/odoo.json"),
    include_str!("crm/templates/salesforce.json"),
    include_str!("crm/templates/sugarcrm.json"),
    include_str!("crm/templates/suitecrm.json"),
    include_str!("crm/templates/tryton.json"),
    include_str!("crm/templates/zammad.json"),
];

/// The built-in templates, by name.
pub fn built_in_templates() -> &'static [Arc<CrmTemplate>] {
    static PARSED: LazyLock<Vec<Arc<CrmTemplate>>> = LazyLock::new(|| {
        BUILT_IN_SOURCES.iter().filter_map(|source| serde_json::from_str(source).ok().map(Arc::new)).collect()
    });
    &PARSED
}

/// A built-in template, or one of the provider's.
pub fn template(view: &State, name: &str) -> Option<Arc<CrmTemplate>> {
    let built_in = built_in_templates().iter().find(|template| template.name == name);
    built_in
        .cloned()
        .or_else(|| view.config().crm_templates.get_shared(&(TenantId::PROVIDER, name.to_owned())))
}

/// A tenant's CRM with its template.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Connection {
    pub tenant: TenantId,
    pub crm: Crm,
    pub template: Arc<CrmTemplate>,
}

impl Connection {
    pub fn of(view: &State, tenant: TenantId, crm: &Crm) -> Option<Connection> {
        Some(Connection { tenant, crm: crm.clone(), template: template(view, &crm.template)? })
    }

    pub fn counterpart(&self) -> Counterpart {
        Counterpart::of::<Crm>(self.tenant, &self.crm.name)
    }

    /// The CRM's address, without a trailing slash.
    fn url(&self) -> &str {
        let url = if self.crm.url.is_empty() { &self.template.url } else { &self.crm.url };
        url.trim_end_matches('/')
    }

    /// The variables that every chain starts with.
    fn variables(&self) -> Variables {
        let secrets = self.crm.secrets.iter().map(|(name, secret)| (name.clone(), secret.0.clone()));
        let url = ("url".to_owned(), self.url().to_owned());
        self.crm.parameters.clone().into_iter().chain(secrets).chain([url]).collect()
    }
}

fn value<'a>(variables: &'a Variables, name: &str) -> &'a str {
    variables.get(name).map_or("", String::as_str)
}

/// Turns untrusted text into one line that a phone can show.
fn display_line(text: &str, bytes_max: usize) -> String {
    let is_gap = |c: char| {
        c.is_whitespace() || c.is_control() || matches!(c, '\u{202a}'..='\u{202e}' | '\u{2066}'..='\u{2069}')
    };
    let words: Vec<&str> = text.split(is_gap).filter(|word| !word.is_empty()).collect();
    tandem_state::bounds::truncate(&words.join(" "), bytes_max).to_owned()
}

#[cfg(test)]
mod tests {
    use tandem_state::crm::BUILT_IN_TEMPLATES;

    use super::*;

    #[test]
    fn every_built_in_template_is_valid() {
        for (source, name) in BUILT_IN_SOURCES.into_iter().zip(BUILT_IN_TEMPLATES) {
            let template: CrmTemplate =
                serde_json::from_str(source).unwrap_or_else(|why| panic!("{name}: {why}"));
            assert_eq!((template.name.as_str(), check_template(&template)), (name, Ok(())));
            // A provider can copy it under another name.
            let copy = CrmTemplate { name: "copy".into(), ..template };
            assert_eq!(tandem_state::config::Resource::check(&copy), Ok(()));
        }
    }

    #[test]
    fn a_name_cannot_break_out_of_its_line() {
        assert_eq!(display_line(" Dana\r\nVia: x\u{202e}\0 é", 80), "Dana Via: x é");
        assert_eq!(display_line("aé", 2), "a");
    }
}
