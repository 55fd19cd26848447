//! Registers the emergency addresses of DIDs at their suppliers, and polls the result.
//!
//! The tasks follow from the replicated state, and each stage is committed. So a new leader continues them.

use std::time::Duration;

use tandem_integrations::suppliers::api::{EmergencyStatus, OwnedNumber, Supplier};
use tandem_integrations::suppliers::error::{Refusals, Result};
use tandem_integrations::suppliers::{Telnyx, Twilio};
use tandem_integrations::{Egress, RemoteError};
use tandem_state::config::{NumberSupplier, SupplierKind};
use tandem_state::emergency::registration::{AddressRegistration, DidAddress, RegistrationStage};
use tandem_state::{Command, State, TenantId};

use crate::runner::{Failure, Job};

/// The most DIDs that are under way, in all and for one tenant. The others wait for their turn.
const TASKS_MAX: usize = 500;
const TENANT_TASKS_MAX: usize = 100;
/// With the back-off, this many tries take about four minutes.
const REJECTIONS_MAX: u32 = 8;
/// A stage that lasts longer fails, and so becomes an operator's task.
const PATIENCE_MS: u64 = 3_600_000;

const REFUSED: &str =
    "The carrier does not accept this address, or offers no emergency calls for this number.";
const FAILED: &str = "The carrier could not register this address. Check it, or contact your provider.";
const OVERDUE: &str = "The carrier has not confirmed this address within an hour.";
const UNTRACKED: &str =
    "The carrier has an address for this number. Your provider has to check that it is this one.";

/// The job, with one task for each DID.
pub(crate) struct EmergencyAddresses(pub(crate) Egress);

/// The registration of one DID, as of the start of a run.
struct Task {
    supplier: NumberSupplier,
    /// Its `reference` is empty until the address is filed.
    registration: AddressRegistration,
    is_untracked: bool,
    is_overdue: bool,
}

impl Task {
    fn open(view: &State, tenant: TenantId, number: &str) -> Option<Task> {
        let did = DidAddress::of(view, tenant, number)?;
        Some(Task {
            supplier: did.pending_at()?.clone(),
            registration: did.registration().cloned().unwrap_or_else(|| did.report(RegistrationStage::Filed)),
            is_untracked: did.is_untracked(),
            is_overdue: did.registration().is_some_and(|row| view.time.since_ms(row.since) >= PATIENCE_MS),
        })
    }

    fn at(&self, stage: RegistrationStage) -> AddressRegistration {
        AddressRegistration { stage, ..self.registration.clone() }
    }

    fn failed(&self, reason: &str) -> AddressRegistration {
        AddressRegistration { reason: reason.to_owned(), ..self.at(RegistrationStage::Failed) }
    }

    /// The next stage, if the supplier allows it.
    async fn advance<S: Supplier>(&self, api: S) -> Result<Option<AddressRegistration>> {
        let AddressRegistration { number, reference, stage, .. } = &self.registration;
        let owned = api.owned(number).await?;
        if reference.is_empty() {
            return self.file(&api, owned.as_ref()).await.map(Some);
        }
        let Some(owned) = owned.filter(|owned| owned.emergency != EmergencyStatus::Changing) else {
            return Ok(None);
        };
        let is_assigned = owned.emergency_address == *reference;
        if is_assigned || *stage == RegistrationStage::Sent {
            return Ok(match owned.emergency {
                EmergencyStatus::Registered if is_assigned => Some(self.at(RegistrationStage::Registered)),
                EmergencyStatus::Failed => Some(self.failed(FAILED)),
                EmergencyStatus::Registered | EmergencyStatus::Changing | EmergencyStatus::Absent => None,
            });
        }
        let step = format!("register the emergency address of {number}");
        Ok(match api.assign_emergency_address(&owned, reference).await.unless_refused(&step)? {
            Some(is_sent) => is_sent.then(|| self.at(RegistrationStage::Sent)),
            None => Some(self.failed(REFUSED)),
        })
    }

    /// Stores the address at the supplier, which validates it. The DID keeps its former address meanwhile.
    async fn file<S: Supplier>(&self, api: &S, owned: Option<&OwnedNumber>) -> Result<AddressRegistration> {
        if self.is_untracked && owned.is_some_and(|owned| owned.has_emergency_address) {
            return Ok(self.failed(UNTRACKED));
        }
        let step = format!("file the emergency address of {}", self.registration.number);
        Ok(match api.file_emergency_address(&self.registration.address).await.unless_refused(&step)? {
            Some(reference) => AddressRegistration { reference, ..self.at(RegistrationStage::Filed) },
            None => self.failed(REFUSED),
        })
    }
}

impl EmergencyAddresses {
    /// Goes through the stages until the supplier makes it wait.
    async fn perform(&self, key: &(TenantId, String)) -> Result<()> {
        loop {
            let Some(task) = Task::open(&self.0.cluster().view(), key.0, &key.1) else { return Ok(()) };
            let result = match task.supplier.kind {
                SupplierKind::Telnyx => {
                    task.advance(Telnyx(task.supplier.clone(), self.0.http().clone())).await
                }
                SupplierKind::Twilio => {
                    task.advance(Twilio(task.supplier.clone(), self.0.http().clone())).await
                }
                SupplierKind::Email => Ok(None),
            };
            let next = match result {
                Ok(Some(next)) => next,
                Ok(None) | Err(_) if task.is_overdue => task.failed(OVERDUE),
                Ok(None) => return Ok(()),
                Err(error) => return Err(error),
            };
            crate::commit(self.0.cluster(), Command::RegisterAddress(Box::new(next))).await?;
        }
    }

    /// A DID that the supplier refuses to look up has no stage that could become overdue. It fails here instead.
    async fn skip(&self, key: &(TenantId, String), error: &RemoteError, failures: u32) -> Result<bool> {
        let task = Task::open(&self.0.cluster().view(), key.0, &key.1);
        let Some(task) = task.filter(|_| error.is_rejected() && failures + 1 >= REJECTIONS_MAX) else {
            return Ok(false);
        };
        crate::commit(self.0.cluster(), Command::RegisterAddress(Box::new(task.failed(FAILED))))
            .await
            .map(|()| true)
    }
}

impl Job for EmergencyAddresses {
    type Key = (TenantId, String);
    const NAME: &'static str = "emergency-addresses";
    const INTERVAL: Duration = Duration::from_secs(2);
    const PAUSE: Duration = Duration::from_secs(5);
    const RETRY: Duration = Duration::from_secs(2);
    const RETRY_MAX: Duration = Duration::from_secs(300);
    const CONCURRENCY: usize = 4;

    fn keys(&self) -> Vec<(TenantId, String)> {
        let view = self.0.cluster().view();
        let state: &State = &view;
        if !state.all_of::<NumberSupplier>(TenantId::PROVIDER).any(NumberSupplier::has_api) {
            return Vec::new();
        }
        // The supplier has a ported number only after the cut-over.
        let is_due = |did: &DidAddress<'_>| {
            did.pending_at().is_some() && state.numbers.find_hosted_did(&state.common, did.number).is_some()
        };
        let of_tenant = |tenant: &TenantId| {
            DidAddress::unregistered(state, *tenant).filter(is_due).take(TENANT_TASKS_MAX)
        };
        let due = state.index().by_name.values().flat_map(of_tenant);
        due.take(TASKS_MAX).map(|did| (did.tenant, did.number.to_owned())).collect()
    }

    fn tenant((tenant, _): &(TenantId, String)) -> Option<TenantId> {
        Some(*tenant)
    }

    async fn run(&self, key: &(TenantId, String), failures: u32) -> Result<()> {
        if !crate::outbox::is_caught_up(self.0.cluster()).await? {
            return Ok(());
        }
        let Err(error) = self.perform(key).await else { return Ok(()) };
        if !self.skip(key, &error, failures).await? {
            return Err(error);
        }
        crate::count_skipped(Self::NAME);
        Ok(())
    }

    fn log_failure(&self, key: &(TenantId, String), failure: &Failure, is_repeat: bool) {
        if !is_repeat {
            tracing::warn!(
                number = key.1,
                why = failure.error,
                "cannot register an emergency address; will retry"
            );
        }
    }
}
