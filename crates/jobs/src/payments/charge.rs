//! Charges a saved card, or debits a bank account, while the customer is away.
//!
//! A PaymentIntent can be confirmed only once, and Tandem confirms only the one whose ID it has committed. So nothing
//! is collected twice, even if the gateway has forgotten an idempotency key.

use serde_json::Value;
use tandem_billing::stripe::{self, text};
use tandem_integrations::RemoteError;
use tandem_integrations::stripe::{Answer, Form, form};
use tandem_state::commerce::{GatewayReport, PaymentState};

use super::run::{Run, Step, id_of};

impl Run<'_> {
    pub(super) async fn charge(&mut self) -> Step {
        if self.payment.intent.is_empty() {
            self.create_intent().await?;
        }
        if self.payment.state != PaymentState::Pending {
            return Ok(());
        }
        let path = format!("payment_intents/{}", self.payment.intent);
        match self.fetch(&path).await? {
            Some(intent) if is_unconfirmed(&intent) => self.confirm(&path).await,
            Some(intent) => self.report_intent(&intent).await,
            None => Ok(()),
        }
    }

    async fn create_intent(&mut self) -> Step {
        let Some(units) = self.units().await? else { return Ok(()) };
        let method = self.mandate().map_or(&self.payment.request.card, |known| &known.method).clone();
        let scheme = self.payment.debit.as_ref().map(|debit| debit.mandate.scheme);
        let saved = self.stripe.get(&format!("payment_methods/{method}")).await?;
        let customer = saved.as_ref().map_or("", |saved| text(saved, "/customer"));
        if scheme.is_some() && (customer.is_empty() || self.is_mandate_revoked().await?) {
            return self.report(stripe::revoked()).await;
        }
        if customer.is_empty() {
            return self.fail("The payment gateway no longer has this card. Save it again.").await;
        }
        let mut fields = form([
            ("amount", &units),
            ("currency", &self.payment.currency.to_lowercase()),
            ("customer", customer),
            ("payment_method", &method),
            ("payment_method_types[0]", scheme.map_or("card", stripe::method_type)),
        ]);
        fields.extend(self.metadata("metadata"));
        match self.stripe.create("payment_intents", &self.key("intent"), &fields).await? {
            Ok(intent) => {
                self.report(GatewayReport { intent: id_of(&intent)?, ..GatewayReport::default() }).await
            }
            Err(rejection) => self.fail_with(rejection).await,
        }
    }

    async fn confirm(&mut self, path: &str) -> Step {
        let rejection = match self.send_confirmation(path).await? {
            Ok(intent) => return self.report_intent(&intent).await,
            Err(rejection) => rejection,
        };
        // The refusal may only mean that an earlier confirmation has arrived after all.
        let intent = self.stripe.get(path).await??;
        if is_unconfirmed(&intent) {
            self.fail_with(rejection).await
        } else {
            self.report_intent(&intent).await
        }
    }

    async fn send_confirmation(&self, path: &str) -> Result<Answer, RemoteError> {
        let path = format!("{path}/confirm");
        let mut fields = form([("off_session", "true")]);
        fields.extend(self.mandate().into_iter().flat_map(|known| form([("mandate", &known.id)])));
        match self.stripe.act(&path, &fields).await? {
            // Some servers with Stripe's API, such as localstripe, do not know the parameter here.
            Err(rejection) if rejection.message().contains("off_session") => {
                self.stripe.act(&path, &Form::new()).await
            }
            answer => Ok(answer),
        }
    }

    async fn report_intent(&mut self, intent: &Value) -> Step {
        self.report_reading(stripe::read_intent(&self.payment, intent)).await
    }
}

fn is_unconfirmed(intent: &Value) -> bool {
    text(intent, "/status") == "requires_confirmation"
}
