//! Runs the steps on the production `state` and `billing` code, as the API, the jobs and the switch would.

mod bank;
mod calls;
pub(super) mod commands;
mod config;
mod invoices;
mod orders;
mod payments;
mod rules;

use std::collections::{BTreeMap, BTreeSet};

use tandem_encoding::{ApplyVersion, Record};
use tandem_state::archive::ArchivePayload;
use tandem_state::billing::money::Money;
use tandem_state::commerce::{Action, Standing, TenantAction};
use tandem_state::config::{Addon, Extension, Number};
use tandem_state::tables::NEWEST_APPLY_VERSION;
use tandem_state::{
    Batch, ClusterTime, Command, DiskProgress, Incarnation, NodeEpoch, NodeId, NodeRecord, Origin, Principal,
    Proposal, Reply, Role, State, TenantId,
};

use super::facts::{AccountView, Fact, Service};
use super::scenario::{START_MS, Step, Verb};
use super::settings::Settings;

const NODE: NodeId = NodeId(1);

/// A fault that is put into the shell, to show that the checks notice it.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Mutant {
    None,
    /// A correction gets the tax of today.
    CorrectsAtTodaysTax,
    /// An ordered plan starts at once, with all its free minutes.
    AssignsOrderedPlans,
    /// An adjustment is booked as a payment.
    TakesAdjustmentsForMoney,
    /// A call is not charged to the reseller.
    SparesTheReseller,
    /// The cluster keeps the rules of version 5, and only the rules without a model judge it.
    StaysAtVersion5,
}

/// An error says why Tandem has refused the step, or why it does not apply.
type Acted<T = ()> = Result<T, String>;

/// A provider's cluster, with its customers, carriers and bank.
pub(super) struct Shell {
    state: State,
    now: ClusterTime,
    mutant: Mutant,
    /// Also has the deleted tenants.
    names: BTreeMap<TenantId, String>,
    /// The sum of each ledger, and of its tax.
    sums: BTreeMap<TenantId, (i64, i64)>,
    archive: invoices::Archive,
    calls: calls::Calls,
    orders: orders::Orders,
    payments: Vec<payments::Received>,
    banks: BTreeMap<TenantId, bank::Account>,
    records: rules::Records,
    facts: Vec<Fact>,
    /// The names of the commands that Tandem has accepted.
    pub(super) commands: BTreeSet<&'static str>,
    /// Commands of Tandem's own jobs that it has refused.
    errors: Vec<String>,
}

impl Shell {
    pub(super) fn new(version: u16, settings: &Settings, mutant: Mutant) -> Shell {
        let mut shell = Shell {
            state: State::default(),
            now: ClusterTime(START_MS),
            mutant,
            names: BTreeMap::new(),
            sums: BTreeMap::new(),
            archive: invoices::Archive::default(),
            calls: calls::Calls::default(),
            orders: orders::Orders::default(),
            payments: Vec::new(),
            banks: BTreeMap::new(),
            records: rules::Records::default(),
            facts: Vec::new(),
            commands: BTreeSet::new(),
            errors: Vec::new(),
        };
        shell.must_commit(Command::NodeStarted { node: node() });
        shell.must_commit(Command::RaiseApplyVersion { to: version });
        let (node_epoch, mark) = (NodeEpoch(1), DiskProgress::default());
        shell.must_commit(Command::Renew { node_epoch, attempt: 1, lease_ms: 1_800, mark });
        shell.must_commit(Command::Configure { changes: config::catalogue(settings) });
        shell.commands.clear();
        shell
    }

    /// Runs a step other than `at`. `settings` already has its change.
    pub(super) fn act(&mut self, step: &Step, settings: &Settings) -> Acted {
        match step.verb {
            Verb::Bill => self.bill(),
            Verb::Upgrade => self.upgrade()?,
            Verb::Price | Verb::Issuer | Verb::RemoveIssuer => self.change_catalogue(step, settings)?,
            Verb::Close => self.close(step)?,
            Verb::Join | Verb::SignUp => self.create_tenant(step, settings)?,
            _ => {
                let tenant = self.id_of(&step.subject).ok_or("no such tenant")?;
                self.act_for(tenant, step, settings)?;
            }
        }
        self.note_completed_orders();
        Ok(())
    }

    fn act_for(&mut self, tenant: TenantId, step: &Step, settings: &Settings) -> Acted {
        match step.verb {
            Verb::Delete => self.delete(tenant),
            Verb::Assign => self.assign(tenant, &step.item),
            Verb::Extensions => self.set_extensions(tenant, step.count()),
            Verb::Terminate => self.set_standing(tenant, Standing::Terminated),
            Verb::Resume => self.set_standing(tenant, Standing::Active),
            Verb::Call => self.call(tenant, step.count()),
            Verb::Salvage => self.salvage(tenant, step.count()),
            Verb::Rerate => self.rerate(tenant, step),
            Verb::RefundCall => self.refund_call(tenant, step),
            Verb::Sms => self.send_sms(tenant),
            Verb::FailSms => self.fail_sms(tenant),
            Verb::Order => self.order(tenant, &step.item),
            Verb::Deliver => self.deliver(tenant, step.item.is_empty()),
            Verb::Undo => self.undo(tenant, step),
            Verb::KeepPlan => self.commit_for(tenant, TenantAction::CancelNextPlan).map(drop),
            Verb::Release => self.release(tenant, &step.item),
            Verb::Port => self.port(tenant),
            Verb::Charge => self.charge(tenant, step),
            Verb::WriteOff => self.write_off(tenant, step),
            Verb::CreditNote | Verb::CreditLine => self.credit_note(tenant, step),
            Verb::Refund | Verb::Adjust | Verb::TopUp => self.post(tenant, step.verb, step.amount),
            Verb::Settle => self.settle(tenant),
            Verb::Transfer => self.transfer(tenant, step),
            Verb::Statement => self.import_statement(tenant, step),
            Verb::Line => self.import_line(tenant, step.amount),
            Verb::ShowEntered => self.show_entered(tenant),
            Verb::CorrectLine => self.correct_line(tenant, step),
            Verb::Reverse => self.reverse_entry(tenant, step),
            Verb::Card => self.start_checkout(tenant, step.amount),
            Verb::AutoTopUp => self.set_auto_top_up(tenant, step.amount),
            Verb::Confirm => self.confirm(tenant, step.item.is_empty()),
            Verb::PayBack => self.pay_back(tenant, step),
            Verb::Chargeback => self.charge_back(tenant, step),
            Verb::Reinstate => self.reinstate(tenant),
            _ => self.put_terms(tenant, settings),
        }
    }

    pub(super) fn set_time(&mut self, ms: u64) {
        self.now = ClusterTime(ms);
    }

    /// Does what the leader does each second.
    pub(super) fn open_periods(&mut self) {
        let periods = tandem_billing::periods::due(&self.state, self.now);
        if !periods.is_empty() {
            self.must_commit(Command::OpenPeriods { periods });
        }
    }

    /// Runs dunning and automatic payments. It also brings the state's time up to date.
    pub(super) fn review(&mut self) {
        let due = self.state.due_reviews(self.now);
        self.must_commit(if due.is_empty() { Command::Tick } else { Action::Review(due).into() });
    }

    pub(super) fn take_facts(&mut self) -> Vec<Fact> {
        std::mem::take(&mut self.facts)
    }

    pub(super) fn take_error(&mut self) -> Option<String> {
        self.errors.pop()
    }

    pub(super) fn broken_invariant(&self) -> Option<String> {
        self.state.check_invariants().err().map(|broken| broken.to_string())
    }

    /// The accounts, oldest first. Version 4 keeps the empty account of a deleted tenant, which is left out.
    pub(super) fn accounts(&self) -> Vec<AccountView> {
        let view = |(tenant, account): (&TenantId, &tandem_state::Account)| {
            let (ledger_sum, ledger_tax) = self.sums.get(tenant).copied().unwrap_or_default();
            let (balance, service) = (account.balance.0, self.service_of(*tenant));
            AccountView { tenant: self.name_of(*tenant), balance, ledger_sum, ledger_tax, service }
        };
        let counts = |(tenant, account): &(&TenantId, &tandem_state::Account)| {
            let has_sum = self.sums.get(*tenant).is_some_and(|(sum, _)| *sum != 0);
            self.state.tenant(**tenant).is_some() || !account.balance.is_zero() || has_sum
        };
        self.state.billing.accounts().iter().filter(counts).map(view).collect()
    }

    fn service_of(&self, tenant: TenantId) -> Service {
        let terms = self.state.tenant(tenant).and_then(|config| config.account.as_ref());
        let dids = self.state.all_of::<Number>(tenant).map(|did| (did.number.clone(), did.product.is_some()));
        Service {
            plans: terms.map(|terms| terms.plans.clone()).unwrap_or_default(),
            addons: self.state.all_of::<Addon>(tenant).map(|addon| addon.product.clone()).collect(),
            dids: dids.collect(),
            is_terminated: self.state.commerce.customer(tenant).standing() == Standing::Terminated,
            extensions: self.state.all_of::<Extension>(tenant).count().try_into().unwrap_or(u32::MAX),
        }
    }

    fn id_of(&self, name: &str) -> Option<TenantId> {
        self.state.tenant_by_name(name).map(|(id, _)| id)
    }

    fn name_of(&self, tenant: TenantId) -> String {
        self.names.get(&tenant).cloned().unwrap_or_default()
    }

    fn balance_of(&self, tenant: TenantId) -> Money {
        self.state.billing.accounts().get(&tenant).map(|account| account.balance).unwrap_or_default()
    }

    /// The amount that each ledger has gained since it had these sums.
    fn credits_since(&self, before: &BTreeMap<TenantId, (i64, i64)>) -> Vec<(String, i64)> {
        let credit = |(payer, (sum, _)): (&TenantId, &(i64, i64))| {
            (self.name_of(*payer), sum - before.get(payer).map_or(0, |(sum, _)| *sum))
        };
        self.sums.iter().map(credit).collect()
    }

    fn set_standing(&mut self, tenant: TenantId, standing: Standing) -> Acted {
        let action = TenantAction::SetStanding { standing, reason: String::new(), by_operator: true };
        self.commit_for(tenant, action).map(drop)
    }

    fn upgrade(&mut self) -> Acted {
        if self.state.apply_version >= NEWEST_APPLY_VERSION {
            return Err("the newest version is active".to_owned());
        }
        self.commit(Command::RaiseApplyVersion { to: NEWEST_APPLY_VERSION })?;
        self.backfill();
        Ok(())
    }

    /// Returns the ID of the record that the action has created, or 0.
    fn commit_for(&mut self, tenant: TenantId, action: TenantAction) -> Acted<u64> {
        let reply = self.commit(Action::Tenant(tenant, action))?;
        Ok(if let Reply::Placed(id) = reply { id } else { 0 })
    }

    fn must_commit(&mut self, command: impl Into<Command>) {
        if let Err(why) = self.commit(command) {
            self.errors.push(why);
        }
    }

    /// As in a cluster, a change of the configuration needs the version of its fields, and any other command does
    /// without newer fields.
    fn commit(&mut self, command: impl Into<Command>) -> Acted<Reply> {
        let mut command = command.into();
        if self.state.apply_version < NEWEST_APPLY_VERSION && self.state.position > 1 {
            let whole = matches!(command, Command::Configure { .. }).then(|| command.clone());
            let is_known = command.downgrade(ApplyVersion(self.state.apply_version)).is_ok();
            if !is_known || whole.is_some_and(|whole| whole != command) {
                return Err("needs a newer state machine version".to_owned());
            }
        }
        let (seq, name) = (self.state.position + 1, commands::name_of(&command));
        let origin = Origin { node: NODE, incarnation: Incarnation(1), seq, low_water: seq };
        let proposal =
            Proposal { origin, principal: Principal::Node(NODE), idempotency: None, command, client: None };
        let batch = Batch { stamp: self.state.clock.stamp_at(self.now), proposals: vec![proposal] };
        let mut applied = self.state.apply_unchecked(seq, &batch);
        self.archive.add(&applied);
        for archived in &applied.archive {
            if let ArchivePayload::Entry(one) = &archived.record.payload
                && one.tenant != TenantId::PROVIDER
            {
                // A payment can reverse a write-off, so no step knows of it.
                if one.entry.kind == tandem_state::EntryKind::WriteOff && one.entry.amount < Money(0) {
                    self.facts.push(Fact::Reclaimed {
                        tenant: self.name_of(one.tenant),
                        debit: -one.entry.amount.0,
                    });
                }
                let (sum, tax) = self.sums.entry(one.tenant).or_default();
                *sum += one.entry.amount.0;
                *tax -= if one.entry.kind.contra_account() == "tax" { one.entry.amount.0 } else { 0 };
            }
        }
        let reply = applied.outcomes.pop().ok_or("no outcome")?.map_err(|refusal| refusal.to_string())?;
        self.commands.extend(name);
        Ok(reply)
    }
}

fn node() -> NodeRecord {
    NodeRecord {
        id: NODE,
        name: "n1".into(),
        site: "east".into(),
        role: Role::Full,
        incarnation: Incarnation(1),
        epoch: NodeEpoch(1),
        cluster_address: "127.0.0.1:7400".into(),
        sip_advertise: "127.0.0.1".into(),
        api_url: "http://127.0.0.1:8080".into(),
        version: "simulated".into(),
        apply_version: NEWEST_APPLY_VERSION,
        draining: false,
        drain_reason: String::new(),
        phone_access: None,
    }
}
