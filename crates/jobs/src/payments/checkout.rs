//! Payments, and the set-up of cards and mandates, on Stripe's Checkout page.
//!
//! The customer sees only the session whose ID is committed, so a duplicate from a repeated request expires unused.

use serde_json::Value;
use tandem_billing::stripe::{self, TENANT_KEY, text};
use tandem_integrations::RemoteError;
use tandem_integrations::stripe::{Answer, Form, Rejection, form};
use tandem_state::commerce::{GatewayReport, PaymentMethod, PaymentState};

use super::run::{Run, Step, id_of};

impl Run<'_> {
    pub(super) async fn check_out(&mut self) -> Step {
        match (self.payment.session.is_empty(), self.payment.is_cancelling) {
            (true, true) => self.report(stripe::ended(PaymentState::Cancelled)).await,
            (true, false) => self.open_session().await,
            (false, _) => self.follow_session().await,
        }
    }

    fn is_setup(&self) -> bool {
        self.payment.request.method.is_setup()
    }

    fn saves_card(&self) -> bool {
        self.is_setup() || self.payment.request.saves_card
    }

    /// The type of the payment method that is saved.
    fn method_type(&self) -> Option<&'static str> {
        match self.payment.request.method {
            PaymentMethod::MandateSetup => {
                self.stripe.0.debit_scheme(&self.payment.currency).map(stripe::method_type)
            }
            _ => Some("card"),
        }
    }

    async fn open_session(&mut self) -> Step {
        let Some(units) = self.units().await? else { return Ok(()) };
        let customer = match self.customer().await? {
            Ok(customer) => customer,
            Err(rejection) => return self.fail_with(rejection).await,
        };
        let Some(kind) = self.method_type() else {
            return self.fail("The payment gateway no longer offers direct debit.").await;
        };
        let fields = self.session_form(&units, &customer, kind);
        match self.stripe.create("checkout/sessions", &self.key("session"), &fields).await? {
            Ok(session) => {
                let (session, checkout_url) = (id_of(&session)?, text(&session, "/url").to_owned());
                self.report(GatewayReport { session, checkout_url, ..Default::default() }).await
            }
            Err(rejection) => self.fail_with(rejection).await,
        }
    }

    /// The gateway's ID of the tenant. It is empty unless a card is saved, which is all that needs it.
    async fn customer(&mut self) -> Result<Result<String, Rejection>, RemoteError> {
        if !self.saves_card() {
            return Ok(Ok(String::new()));
        }
        if let Some(known) = self.known_customer().await? {
            return Ok(Ok(known));
        }
        let customer = match self.create_customer().await? {
            Ok(created) => id_of(&created)?,
            Err(rejection) => return Ok(Err(rejection)),
        };
        self.report(GatewayReport { customer: customer.clone(), ..Default::default() }).await?;
        Ok(Ok(customer))
    }

    /// The recorded ID, unless the gateway has lost it, as after a change from a test key to a live one.
    async fn known_customer(&self) -> Result<Option<String>, RemoteError> {
        let known = self.cluster.view().commerce.customer(self.tenant).gateway_customer.clone();
        if known.is_empty() {
            return Ok(None);
        }
        let found = self.stripe.get(&format!("customers/{known}")).await?;
        Ok(found.is_ok_and(|customer| customer.get("deleted").is_none()).then_some(known))
    }

    async fn create_customer(&self) -> Result<Answer, RemoteError> {
        let (name, id) = (self.cluster.view().tenant_label(self.tenant), self.tenant.to_string());
        let fields = form([("name", &name), (&format!("metadata[{TENANT_KEY}]"), &id)]);
        self.stripe.create("customers", &self.key("customer"), &fields).await
    }

    fn session_form(&self, units: &str, customer: &str, kind: &str) -> Form {
        let back = with_query(&self.payment.request.return_url, &format!("payment={}", self.payment.id));
        let mut fields = form([
            ("mode", if self.is_setup() { "setup" } else { "payment" }),
            ("currency", &self.payment.currency.to_lowercase()),
            ("client_reference_id", &self.payment.id.to_string()),
            ("success_url", &back),
            ("cancel_url", &with_query(&back, "checkout=cancelled")),
        ]);
        fields.extend(self.metadata("metadata"));
        if self.saves_card() {
            fields.extend(form([("customer", customer), ("payment_method_types[0]", kind)]));
        }
        fields.extend(if self.is_setup() {
            self.metadata("setup_intent_data[metadata]")
        } else {
            self.purchase(units)
        });
        fields
    }

    fn purchase(&self, units: &str) -> Form {
        let name = match self.payment.request.invoice.as_str() {
            "" => "Account credit".to_owned(),
            number => format!("Invoice {number}"),
        };
        let mut fields = form([
            ("line_items[0][quantity]", "1"),
            ("line_items[0][price_data][currency]", &self.payment.currency.to_lowercase()),
            ("line_items[0][price_data][unit_amount]", units),
            ("line_items[0][price_data][product_data][name]", &name),
            (
                "payment_intent_data[description]",
                &format!("{name} for {}", self.cluster.view().tenant_label(self.tenant)),
            ),
        ]);
        fields.extend(self.metadata("payment_intent_data[metadata]"));
        if self.saves_card() {
            fields.extend(form([("payment_intent_data[setup_future_usage]", "off_session")]));
        }
        fields
    }

    async fn follow_session(&mut self) -> Step {
        let path = format!("checkout/sessions/{}", self.payment.session);
        let Some(mut session) = self.fetch(&path).await? else { return Ok(()) };
        if self.payment.is_cancelling && text(&session, "/status") == "open" {
            // The gateway refuses if the customer has just paid.
            session = match self.stripe.act(&format!("{path}/expire"), &Form::new()).await? {
                Ok(expired) => expired,
                Err(_) => self.stripe.get(&path).await??,
            };
        }
        match stripe::read_session(&self.payment, &session) {
            Ok(None) if text(&session, "/status") == "complete" => self.follow_bank_debit(&session).await,
            reading => self.report_reading(reading).await,
        }
    }

    /// A bank debit ends days after its session is complete, and only its PaymentIntent shows a failure.
    async fn follow_bank_debit(&mut self, session: &Value) -> Step {
        let intent =
            self.stripe.get(&format!("payment_intents/{}", text(session, "/payment_intent"))).await??;
        match text(&intent, "/status") {
            "requires_payment_method" | "canceled" => self.report(stripe::decline(&intent)).await,
            _ => Ok(()),
        }
    }

    /// Reads the card that the customer has entered. A card set-up succeeds with this report.
    pub(super) async fn save_card(&mut self) -> Step {
        let is_done = self.is_setup() || self.payment.state == PaymentState::Succeeded;
        if !self.saves_card()
            || !is_done
            || self.payment.intent.is_empty()
            || !self.payment.saved_card.is_empty()
        {
            return Ok(());
        }
        let kind = if self.is_setup() { "setup_intents" } else { "payment_intents" };
        let intent = self.stripe.get(&format!("{kind}/{}", self.payment.intent)).await??;
        if text(&intent, "/status") != "succeeded" {
            return Ok(());
        }
        let method =
            self.stripe.get(&format!("payment_methods/{}", text(&intent, "/payment_method"))).await??;
        match stripe::read_card(&method) {
            None => self.fail("The payment gateway did not save the card.").await,
            card => self.report(GatewayReport { card, ..stripe::ended(PaymentState::Succeeded) }).await,
        }
    }
}

/// Adds a parameter to a URL that may have a query and a fragment.
fn with_query(url: &str, parameter: &str) -> String {
    let (base, fragment) = url.split_at(url.find('#').unwrap_or(url.len()));
    format!("{base}{}{parameter}{fragment}", if base.contains('?') { '&' } else { '?' })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_parameter_goes_after_the_query_and_before_the_fragment() {
        assert_eq!(with_query("https://a.example/b", "payment=1"), "https://a.example/b?payment=1");
        assert_eq!(
            with_query("https://a.example/b?c=d#e?f", "payment=1"),
            "https://a.example/b?c=d&payment=1#e?f"
        );
    }
}
