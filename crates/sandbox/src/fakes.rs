//! The state of all fakes but Stripe's, and their routes.

use std::sync::{Arc, Mutex};

use axum::Router;

use crate::mail::{Mail, Mailbox};
use crate::redirect::RedirectAccount;
use crate::supplier::{Supplier, SupplierAccount, SupplierEvent};
use crate::telnyx::{self, Telnyx};
use crate::twilio::{self, Twilio};
use crate::{grandstream, lock, stripe, wire, yealink};

#[derive(Default)]
pub(crate) struct Fakes {
    telnyx: Arc<Mutex<Telnyx>>,
    twilio: Arc<Mutex<Twilio>>,
    pub(crate) yealink: Arc<Mutex<RedirectAccount>>,
    pub(crate) grandstream: Arc<Mutex<RedirectAccount>>,
    pub(crate) mailbox: Mailbox,
}

impl Fakes {
    /// The fakes' APIs under the sandbox's `url`.
    pub(crate) fn router(&self, url: &str) -> Router {
        Router::new()
            .nest("/telnyx/v2", wire::router(self.telnyx.clone(), Telnyx::answer))
            .nest("/twilio", wire::router(self.twilio.clone(), Twilio::answer))
            .nest("/yealink", wire::router(self.yealink.clone(), yealink::answer))
            .nest("/grandstream", wire::router(self.grandstream.clone(), grandstream::answer))
            .nest("/stripe", stripe::router(format!("{url}/stripe")))
    }

    pub(crate) fn account(&self, supplier: Supplier) -> SupplierAccount {
        match supplier {
            Supplier::Telnyx => {
                let mut telnyx = lock(&self.telnyx);
                telnyx.settle_orders();
                telnyx.account.clone()
            }
            Supplier::Twilio => lock(&self.twilio).account.clone(),
        }
    }

    pub(crate) fn cause(&self, supplier: Supplier, event: SupplierEvent) -> Result<(), String> {
        match supplier {
            Supplier::Telnyx => lock(&self.telnyx).account.apply(event, telnyx::decimal_id),
            Supplier::Twilio => lock(&self.twilio).account.apply(event, twilio::number_sid),
        }
    }

    pub(crate) fn mails(&self) -> Vec<Mail> {
        lock(&self.mailbox).iter().cloned().collect()
    }
}
