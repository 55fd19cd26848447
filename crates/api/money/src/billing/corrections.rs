//! Finds the tax of a corrected charge that has no booking.

use std::collections::BTreeMap;
use std::sync::Arc;

use tandem_api_core::api::Api;
use tandem_api_core::problem::Problem;
use tandem_billing::invoice::StoredDocument;
use tandem_state::billing::{Corrected, Treatment};
use tandem_state::{State, TenantId};

use super::invoices::read_file;

/// The treatments of invoices from before version 5, by number. Only their documents have them.
#[derive(Default)]
pub(super) struct OldRates(BTreeMap<String, Arc<Treatment>>);

impl OldRates {
    /// Gives a charge the treatment of its invoice, if that is such an invoice.
    pub(super) async fn complete(
        &mut self,
        api: &Api,
        view: &State,
        payer: TenantId,
        charge: &mut Corrected,
    ) -> Result<(), Problem> {
        if charge.treatment.is_some() {
            return Ok(());
        }
        let Some(invoice) = view.invoice_with(payer, charge).filter(|one| one.coverage.is_none()) else {
            return Ok(());
        };
        if !self.0.contains_key(&invoice.number) {
            let bytes = read_file(api, invoice.document.into()).await?;
            let document = StoredDocument::from_bytes(&bytes).ok_or_else(Problem::internal)?;
            let current = view.billing.recipient(view, payer).map_or("", |settings| settings.issuer.as_str());
            let issuer = if invoice.issuer.is_empty() { current } else { invoice.issuer.as_str() };
            self.0.insert(invoice.number.clone(), Arc::new(document.treatment(issuer)));
        }
        charge.treatment = self.0.get(&invoice.number).cloned();
        Ok(())
    }
}
