//! One run of a payment's task, and the steps that all payment methods share.

use serde_json::Value;
use tandem_billing::stripe::{self, PAYMENT_KEY, Reading, TENANT_KEY, WrongAmount};
use tandem_cluster::Cluster;
use tandem_integrations::RemoteError;
use tandem_integrations::stripe::{Form, Rejection, Stripe};
use tandem_state::TenantId;
use tandem_state::commerce::{GatewayReport, Payment, PaymentMethod, PaymentState, TenantAction};

use crate::outbox::report;

/// A payment that the gateway does not know is given up at this age, when its page would long have expired.
const LOST_AFTER_MS: u64 = 2 * 24 * 3_600_000;

pub(super) type Step = Result<(), RemoteError>;

pub(super) struct Run<'a> {
    pub(super) cluster: &'a Cluster,
    pub(super) stripe: Stripe,
    pub(super) tenant: TenantId,
    /// The payment after the last report.
    pub(super) payment: Payment,
}

impl Run<'_> {
    pub(super) async fn advance(&mut self) -> Step {
        let method = self.payment.request.method;
        let is_mandate = method == PaymentMethod::MandateSetup;
        match self.payment.state {
            PaymentState::Pending if method.is_off_session() => self.charge().await?,
            // Its page is complete.
            PaymentState::Pending if is_mandate && !self.payment.intent.is_empty() => {}
            PaymentState::Pending => self.check_out().await?,
            _ => {}
        }
        if is_mandate {
            return self.save_mandate().await;
        }
        // A card that cannot be read must not hold up a refund.
        let saved = self.save_card().await;
        if self.payment.state == PaymentState::Succeeded && method != PaymentMethod::CardSetup {
            self.follow_reversals().await?;
        }
        saved
    }

    pub(super) async fn report(&mut self, news: GatewayReport) -> Step {
        report(self.cluster, self.tenant, TenantAction::ReportPayment(self.payment.id, Box::new(news)))
            .await?;
        let view = self.cluster.view();
        self.payment =
            view.commerce.payment(self.tenant, self.payment.id).ok_or("the payment was removed")?.clone();
        Ok(())
    }

    pub(super) async fn report_reading(&mut self, reading: Reading) -> Step {
        match reading {
            Ok(Some(news)) => self.report(news).await,
            Ok(None) => Ok(()),
            Err(WrongAmount) => {
                tracing::error!(
                    alert = "money_at_risk",
                    payment = self.payment.id,
                    "the gateway charged another amount or currency"
                );
                self.fail("The payment gateway charged another amount or currency. Contact your provider.")
                    .await
            }
        }
    }

    pub(super) async fn fail(&mut self, reason: &str) -> Step {
        self.report(stripe::failure(reason)).await
    }

    pub(super) async fn fail_with(&mut self, rejection: Rejection) -> Step {
        let (gateway, payment) = (&self.payment.gateway, self.payment.id);
        tracing::warn!(gateway, payment, why = rejection.message(), "the gateway refused a payment");
        self.fail(rejection.for_customer()).await
    }

    /// Reads an object of the payment. `None` if the gateway has lost it, and the payment was ended for that reason.
    pub(super) async fn fetch(&mut self, path: &str) -> Result<Option<Value>, RemoteError> {
        let is_old = self.cluster.view().time.since_ms(self.payment.created) > LOST_AFTER_MS;
        match self.stripe.get(path).await? {
            Err(rejection) if rejection.is_not_found() && (is_old || self.payment.is_cancelling) => {
                self.report(stripe::ended(PaymentState::Cancelled)).await.map(|()| None)
            }
            answer => Ok(Some(answer?)),
        }
    }

    /// The idempotency key of one step of this payment.
    pub(super) fn key(&self, step: &str) -> String {
        format!("tandem-{}-{}-{step}", self.tenant, self.payment.id)
    }

    /// The tenant's and the payment's ID, as the fields of the map with this name.
    pub(super) fn metadata(&self, name: &str) -> Form {
        let ids = [(TENANT_KEY, self.tenant.to_string()), (PAYMENT_KEY, self.payment.id.to_string())];
        ids.into_iter().map(|(key, id)| (format!("{name}[{key}]"), id)).collect()
    }

    /// The payment's amount in the gateway's unit. `None` if it has none, and the payment has failed for that reason.
    pub(super) async fn units(&mut self) -> Result<Option<String>, RemoteError> {
        let units = stripe::to_units(self.payment.request.amount, &self.payment.currency);
        if units.is_none() {
            self.fail("The payment gateway takes no such fraction of this currency. Pay a whole amount.")
                .await?;
        }
        Ok(units.map(|units| units.to_string()))
    }
}

/// The ID of an object that the gateway has created.
pub(super) fn id_of(object: &Value) -> Result<String, RemoteError> {
    let id = Some(stripe::text(object, "/id")).filter(|id| !id.is_empty());
    Ok(id.ok_or("the gateway's response has no id")?.to_owned())
}
