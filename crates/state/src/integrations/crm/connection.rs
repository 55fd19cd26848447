//! A tenant's connection to its CRM.

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};
use tandem_callflow::reason;
use tandem_encoding::Record;
use utoipa::ToSchema;

use super::template::{BUILT_IN_TEMPLATES, PARAMETERS_MAX};
use crate::CounterpartError;
use crate::bounds::{NAME_MAX, excerpt};
use crate::config::credentials::check_url;
use crate::config::{Kind, LiveField, Reference, Resource, ResourceEnv, Secret, ValidationError, check_name};
use crate::ids::TenantId;
use crate::tables::State;

const CRMS_PER_TENANT_MAX: usize = 5;
const VALUE_BYTES_MAX: usize = 2_048;

/// A tenant's CRM or help desk. Tandem looks callers up in it, and logs calls to it.
#[derive(Debug, Clone, PartialEq, Eq, Record, Serialize, Deserialize, ToSchema)]
#[serde(default, deny_unknown_fields)]
pub struct Crm {
    /// Name. Identifies the connection. If several CRMs know a caller, the first by name wins. Example: `"sales"`.
    #[n(1)]
    pub name: String,
    /// Template. One of `espocrm`, `hubspot`, `odoo`, `salesforce`, `sugarcrm`, `suitecrm`, `tryton` and `zammad`, or
    /// the name of one of the provider's `crm_templates`. Example: `"espocrm"`.
    #[n(2)]
    pub template: String,
    /// URL. The address of the CRM. It may be omitted if the template has one. Example: `"https://crm.example.com"`.
    #[n(3)]
    #[serde(skip_serializing_if = "String::is_empty")]
    pub url: String,
    /// Parameters. The values of the template's parameters that are not secret, by name. Example: `{}`.
    #[n(4)]
    #[serde(skip_serializing_if = "BTreeMap::is_empty")]
    pub parameters: BTreeMap<String, String>,
    /// Secrets. The values of the template's secret parameters, by name. An omitted secret stays, provided that the
    /// template and the URL are unchanged. An empty one is removed. Example: `{"api_key":"7f3c9a1e5b"}`.
    #[n(5)]
    #[field(secret)]
    #[serde(skip_serializing_if = "BTreeMap::is_empty")]
    #[schema(write_only, value_type = BTreeMap<String, String>)]
    pub secrets: BTreeMap<String, Secret>,
    /// Look up callers. Whether the CRM supplies callers' names and screen pops. Example: `true`.
    #[n(6)]
    pub lookup: bool,
    /// Log calls. Whether each inbound and outbound call is sent to the CRM. Example: `true`.
    #[n(7)]
    pub log_calls: bool,
}

impl Default for Crm {
    fn default() -> Crm {
        Crm {
            name: String::new(),
            template: String::new(),
            url: String::new(),
            parameters: BTreeMap::new(),
            secrets: BTreeMap::new(),
            lookup: true,
            log_calls: true,
        }
    }
}

fn check_values<'a>(
    field: &'static str,
    mut values: impl ExactSizeIterator<Item = (&'a String, &'a String)>,
) -> Result<(), ValidationError> {
    if values.len() > PARAMETERS_MAX {
        return Err(ValidationError::new(
            field,
            reason!(BadList as at_most(most = PARAMETERS_MAX), "must be at most {PARAMETERS_MAX}"),
        ));
    }
    let is_bad = |(name, value): &(&String, &String)| {
        name.len() > NAME_MAX || value.len() > VALUE_BYTES_MAX || value.chars().any(char::is_control)
    };
    let why = |name| {
        reason!(
            BadFormat as too_long(most = VALUE_BYTES_MAX),
            "has {name:?}, which must be one line of at most {VALUE_BYTES_MAX} bytes"
        )
    };
    values.find(is_bad).map_or(Ok(()), |(name, _)| Err(ValidationError::new(field, why(excerpt(name)))))
}

impl Resource for Crm {
    const NOUN: &'static str = "CRM";
    const KEY: &'static str = "name";
    const COMPLETES_SECRETS: bool = true;
    const LIVE_FIELDS: &'static [LiveField] = &[CounterpartError::field::<Self>()];
    const LISTS_LIVE_FIELDS: bool = true;
    const MAX: usize = 100_000;

    fn key(&self) -> &str {
        &self.name
    }

    fn check(&self) -> Result<(), ValidationError> {
        check_name("name", &self.name)?;
        if self.template.is_empty() {
            let why =
                reason!(Required, "is missing; the built-in ones are {}", BUILT_IN_TEMPLATES.join(", "));
            return Err(ValidationError::new("template", why));
        }
        check_name("template", &self.template)?;
        check_url("url", &self.url)?;
        if self.url.contains(['?', '#']) {
            return Err(ValidationError::new(
                "url",
                reason!(BadUrl as query_in_url, "must end before any '?' or '#'"),
            ));
        }
        check_values("parameters", self.parameters.iter())?;
        check_values("secrets", self.secrets.iter().map(|(name, secret)| (name, &secret.0)))
    }

    fn prepare(
        &mut self,
        former: Option<&Self>,
        _: &str,
        _: &dyn ResourceEnv,
    ) -> Result<(), ValidationError> {
        let same = former.filter(|former| (&former.template, &former.url) == (&self.template, &self.url));
        for (name, secret) in same.iter().flat_map(|former| &former.secrets) {
            self.secrets.entry(name.clone()).or_insert_with(|| secret.clone());
        }
        self.secrets.retain(|_, secret| !secret.0.is_empty());
        self.parameters.retain(|_, value| !value.is_empty());
        Ok(())
    }

    fn refers_to(&self) -> Vec<Reference> {
        let is_built_in = BUILT_IN_TEMPLATES.contains(&self.template.as_str());
        Reference::unless_empty(Kind::CrmTemplate, if is_built_in { "" } else { &self.template }).collect()
    }

    fn check_against_state(&self, state: &State, tenant: TenantId) -> Result<(), ValidationError> {
        if state.all_of::<Crm>(tenant).filter(|other| other.name != self.name).count() < CRMS_PER_TENANT_MAX {
            return Ok(());
        }
        let why = reason!(
            TooMany as limit_reached(most = CRMS_PER_TENANT_MAX),
            "is one too many: a tenant can have {CRMS_PER_TENANT_MAX} CRMs; remove one first"
        );
        Err(ValidationError::new("name", why))
    }

    fn concerns_extension(&self, _: &str) -> bool {
        false
    }
}

#[cfg(test)]
mod tests {
    use serde_json::{Value, json};

    use super::*;
    use crate::fixture::FakeEnv;

    #[test]
    fn secrets_stay_only_while_their_receiver_does() {
        let crm = |fields: Value| serde_json::from_value::<Crm>(fields).unwrap();
        let former =
            crm(json!({"template": "odoo", "url": "https://a", "secrets": {"one": "1", "two": "2"}}));
        let kept = |fields| {
            let mut now = crm(fields);
            now.complete(Some(&former), "", &FakeEnv).unwrap();
            now.secrets.into_values().map(|secret| secret.0).collect::<String>()
        };
        assert_eq!(kept(json!({"template": "odoo", "url": "https://a", "secrets": {"two": "3"}})), "13");
        assert_eq!(kept(json!({"template": "odoo", "url": "https://a", "secrets": {"two": ""}})), "1");
        assert_eq!(kept(json!({"template": "odoo", "url": "https://b"})), "");
        assert_eq!(kept(json!({"template": "zammad", "url": "https://a"})), "");
    }
}
