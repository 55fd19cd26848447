//! Carries out card payments, direct debits and refunds at gateways.
//!
//! Each step can be repeated at any point. Webhooks usually bring a result first; without them, polling does.

mod charge;
mod checkout;
mod mandate;
mod reversals;
mod run;

use tandem_integrations::stripe::{Form, Stripe};
use tandem_integrations::{Egress, RemoteError};
use tandem_state::commerce::Work;
use tandem_state::config::PaymentGateway;
use tandem_state::{State, TenantId};

use self::run::Run;
use crate::outbox::Worker;

#[derive(Default)]
pub(crate) struct Payments {}

impl Worker for Payments {
    const NAME: &'static str = "payments";
    const ADVICE: &'static str =
        "check the payment gateway's url and secret_key; its payments wait until it responds";

    fn destination(&self, view: &State, work: &Work) -> Option<String> {
        match work {
            Work::Payment(tenant, id) => {
                Some(view.commerce.payment(*tenant, *id).map(|one| one.gateway.clone()).unwrap_or_default())
            }
            Work::DetachCard(gateway, _) => Some(gateway.clone()),
            _ => None,
        }
    }

    async fn perform(&self, egress: &Egress, work: &Work) -> Result<(), RemoteError> {
        let (cluster, view) = (egress.cluster(), egress.cluster().view());
        let name = self.destination(&view, work).unwrap_or_default();
        let gateway = view.find::<PaymentGateway>(TenantId::PROVIDER, &name);
        let Some(stripe) = gateway.map(|gateway| Stripe(gateway.clone(), egress.http().clone())) else {
            let is_needed = view.commerce.is_outstanding(work);
            return if is_needed {
                Err(format!("the payment gateway {name} no longer exists").into())
            } else {
                Ok(())
            };
        };
        match work {
            Work::Payment(tenant, id) => {
                let Some(payment) = view.commerce.payment(*tenant, *id).cloned() else { return Ok(()) };
                if payment.is_scheduled() {
                    return Ok(());
                }
                Run { cluster, stripe, tenant: *tenant, payment }.advance().await
            }
            // A refusal means that the card is already gone.
            Work::DetachCard(_, card) => {
                stripe.act(&format!("payment_methods/{card}/detach"), &Form::new()).await.map(drop)
            }
            _ => Ok(()),
        }
    }
}
