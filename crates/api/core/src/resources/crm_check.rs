//! Checks CRM templates and connections before they are proposed.

use std::collections::BTreeMap;
use std::sync::Arc;

use tandem_integrations::crm;
use tandem_state::State;
use tandem_state::config::{AnyResource, ConfigChange, ValidationError};

use crate::problem::Problem;

/// Refuses a faulty template, and a connection that does not fit its template. `apply` knows neither the built-in
/// templates nor the placeholders.
pub fn check_changes<'a>(
    view: &State,
    changes: impl IntoIterator<Item = &'a ConfigChange>,
) -> Result<(), Problem> {
    let named = |name: String| {
        move |ValidationError { field, why }| Problem::invalid(field, format!("{name}: {field} {why}"))
    };
    let mut submitted = BTreeMap::new();
    for change in changes {
        match change {
            ConfigChange::Put { resource: AnyResource::CrmTemplate(template), .. } => {
                crm::check_template(template).map_err(named(format!("CRM template {}", template.name)))?;
                submitted.insert(&template.name, Arc::new(template.clone()));
            }
            ConfigChange::Put { tenant, resource: AnyResource::Crm(one) } => {
                let template =
                    submitted.get(&one.template).cloned().or_else(|| crm::template(view, &one.template));
                let checked = template.map_or(Ok(()), |template| crm::check_connection(one, &template));
                checked.map_err(named(format!("CRM {tenant}/{}", one.name)))?;
            }
            _ => {}
        }
    }
    Ok(())
}
