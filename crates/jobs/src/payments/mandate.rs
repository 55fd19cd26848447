//! Reads the mandate that a customer has given on Stripe's Checkout page, and checks it before each debit.

use tandem_billing::stripe::{self, text};
use tandem_integrations::RemoteError;
use tandem_state::commerce::debit::GatewayMandate;
use tandem_state::commerce::{GatewayReport, PaymentState};

use super::run::{Run, Step};

const NOT_GIVEN: &str = "The bank account could not be verified.";

impl Run<'_> {
    /// An ACH account that is verified by microdeposits stays `requires_action` for days after its page is complete.
    pub(super) async fn save_mandate(&mut self) -> Step {
        if self.payment.state != PaymentState::Pending || self.payment.intent.is_empty() {
            return Ok(());
        }
        let Some(intent) = self.fetch(&format!("setup_intents/{}", self.payment.intent)).await? else {
            return Ok(());
        };
        match text(&intent, "/status") {
            "succeeded" => {}
            "requires_payment_method" | "canceled" => return self.fail(NOT_GIVEN).await,
            _ => return Ok(()),
        }
        let method =
            self.stripe.get(&format!("payment_methods/{}", text(&intent, "/payment_method"))).await??;
        let mandate = self.stripe.get(&format!("mandates/{}", text(&intent, "/mandate"))).await??;
        match stripe::read_mandate(&mandate, &method).map(Box::new) {
            None => self.fail(NOT_GIVEN).await,
            mandate => self.report(GatewayReport { mandate, ..stripe::ended(PaymentState::Succeeded) }).await,
        }
    }

    /// The mandate of a direct debit.
    pub(super) fn mandate(&self) -> Option<&GatewayMandate> {
        self.payment.debit.as_ref()?.mandate.at_gateway()
    }

    /// Whether the customer has cancelled a debit's mandate at the bank.
    pub(super) async fn is_mandate_revoked(&self) -> Result<bool, RemoteError> {
        let Some(known) = self.mandate() else { return Ok(false) };
        match self.stripe.get(&format!("mandates/{}", known.id)).await? {
            Err(rejection) if rejection.is_not_found() => Ok(true),
            answer => Ok(stripe::is_revoked(&answer?)),
        }
    }
}
