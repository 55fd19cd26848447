//! Refuses configuration that invoices cannot print.

use tandem_billing::invoice::{check_change, check_logo};
use tandem_state::config::{AnyResource, ConfigChange, Issuer};
use tandem_state::{State, TenantId};

use crate::problem::Problem;
use crate::workers::blocking;

/// Checks the texts and logos that the changes add. Those that are already stored pass.
pub async fn check_changes(view: &State, changes: &[ConfigChange]) -> Result<(), Problem> {
    for change in changes {
        check_change(view, change)?;
        if let Some(logo) = new_logo(view, change) {
            blocking(move || check_logo(&logo)).await??;
        }
    }
    Ok(())
}

fn new_logo(view: &State, change: &ConfigChange) -> Option<String> {
    let ConfigChange::Put { resource: AnyResource::Issuer(issuer), .. } = change else { return None };
    let stored = view.find::<Issuer>(TenantId::PROVIDER, &issuer.name).map_or("", |one| one.logo.as_str());
    (!issuer.logo.is_empty() && issuer.logo != stored).then(|| issuer.logo.clone())
}
