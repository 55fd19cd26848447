//! Sends refunds, and reads the refunds and disputes of a payment.

use serde_json::Value;
use tandem_billing::stripe::{self, REFUND_KEY};
use tandem_integrations::stripe::form;
use tandem_state::commerce::{Dispute, GatewayReport, PaymentState, Refund};

use super::run::{Run, Step};

impl Run<'_> {
    pub(super) async fn follow_reversals(&mut self) -> Step {
        if !self.payment.intent.is_empty() {
            // This also finds a refund that an earlier run sent without seeing the response.
            self.read_refunds().await?;
            self.read_disputes().await?;
        }
        let is_unsent = |one: &&Refund| one.state == PaymentState::Pending && one.reference.is_empty();
        for refund in self.payment.refunds.clone().iter().filter(is_unsent) {
            self.send_refund(refund).await?;
        }
        Ok(())
    }

    async fn read_refunds(&mut self) -> Step {
        let listed = self.stripe.list("refunds", &self.payment.intent).await?;
        self.report_refunds(&listed).await
    }

    async fn report_refunds(&mut self, objects: &[Value]) -> Step {
        let mut refunds: Vec<Refund> =
            objects.iter().filter_map(|one| stripe::read_refund(&self.payment, one)).collect();
        let known = &self.payment.refunds;
        refunds
            .retain(|new| !known.iter().any(|old| old.reference == new.reference && old.state >= new.state));
        if refunds.is_empty() {
            Ok(())
        } else {
            self.report(GatewayReport { refunds, ..Default::default() }).await
        }
    }

    async fn read_disputes(&mut self) -> Step {
        let listed = self.stripe.list("disputes", &self.payment.intent).await?;
        let read = listed.iter().filter_map(|one| stripe::read_dispute(&self.payment, one));
        let disputes: Vec<Dispute> = read.filter(|one| !self.payment.disputes.contains(one)).collect();
        if disputes.is_empty() {
            Ok(())
        } else {
            self.report(GatewayReport { disputes, ..Default::default() }).await
        }
    }

    async fn send_refund(&mut self, refund: &Refund) -> Step {
        let Some(units) = stripe::to_units(refund.amount, &self.payment.currency) else {
            return self
                .fail_refund(refund, "The payment gateway takes no such fraction of this currency.")
                .await;
        };
        let mut fields = form([
            ("payment_intent", &self.payment.intent),
            ("amount", &units.to_string()),
            (&format!("metadata[{REFUND_KEY}]"), &refund.id.to_string()),
        ]);
        fields.extend(self.metadata("metadata"));
        match self.stripe.create("refunds", &self.key(&format!("refund-{}", refund.id)), &fields).await? {
            Ok(created) => self.report_refunds(&[created]).await,
            Err(rejection) => {
                // The refusal may only mean that an earlier request has arrived after all.
                self.read_refunds().await?;
                self.fail_refund(refund, rejection.message()).await
            }
        }
    }

    /// Fails a refund, unless the gateway has turned out to have it.
    async fn fail_refund(&mut self, refund: &Refund, reason: &str) -> Step {
        if !self.payment.refunds.contains(refund) {
            return Ok(());
        }
        let failed = Refund { state: PaymentState::Failed, reason: reason.to_owned(), ..refund.clone() };
        self.report(GatewayReport { refunds: vec![failed], ..Default::default() }).await
    }
}
