//! The table of alerts. The API, `cluster status`, `doctor`, the metric `tandem_alerts`, the Prometheus rules and the
//! reference page all come from it. `tests/workspace/alert_coverage.rs` demands a test for each kind.

use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

/// The response that an alert asks for.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Urgency {
    /// Wakes an operator.
    Page,
    /// Can wait for office hours.
    Ticket,
    /// A ticket while it is a warning, and a page once it is critical.
    Escalating,
    /// The tenant's own business. Operators see it, but get no e-mail.
    Customer,
}

/// A row of the table.
#[derive(Debug, Clone, Copy)]
pub struct Declaration {
    pub name: &'static str,
    /// The name of its Prometheus rule.
    pub rule: &'static str,
    pub urgency: Urgency,
    /// How long the alert stays after something has happened. 0 for a condition, whose alert ends with it.
    pub hold_minutes: u64,
    /// The argument of `tandem runbook`.
    pub runbook: &'static str,
    pub meaning: &'static str,
}

macro_rules! kinds {
    ($($kind:ident $name:literal $rule:literal $urgency:ident $hold:literal $runbook:literal $meaning:literal,)*) => {
        /// The condition that an alert reports. Later releases can add kinds.
        #[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize, ToSchema)]
        #[serde(rename_all = "snake_case")]
        pub enum AlertKind {
            $($kind,)*
        }

        impl AlertKind {
            pub const ALL: &[AlertKind] = &[$(AlertKind::$kind,)*];

            pub const fn declaration(self) -> Declaration {
                match self {
                    $(AlertKind::$kind => Declaration {
                        name: $name,
                        rule: $rule,
                        urgency: Urgency::$urgency,
                        hold_minutes: $hold,
                        runbook: $runbook,
                        meaning: $meaning,
                    },)*
                }
            }
        }
    };
}

kinds! {
    EmergencyCallFailed "emergency_call_failed" "TandemEmergencyCallFailed" Page 60 "emergency-call"
        "An emergency call has not reached the emergency service",
    EmergencyCallFlood "emergency_call_flood" "TandemEmergencyCallFlood" Page 10 "emergency-call"
        "One tenant has made ten emergency calls in ten minutes",
    EmergencyAddressUnregistered "emergency_address_unregistered" "TandemEmergencyAddressUnregistered" Ticket 0
        "emergency-call" "An operator has to register the emergency address of a DID with its carrier",
    NoQuorum "no_quorum" "TandemNoQuorum" Page 0 "quorum-lost"
        "A node reaches no quorum. Outside survival mode, it refuses new calls except emergency calls",
    SurvivalMode "survival_mode" "TandemSurvivalMode" Escalating 0 "survival-mode"
        "A node connects calls without a quorum, or a former node still holds survival allowances",
    NoNodeReady "no_node_ready" "TandemNoNodeReady" Page 0 "node-lost"
        "Every full node is down or drained",
    NodeDown "node_down" "TandemNodeDown" Page 0 "node-lost"
        "A node holds no lease",
    PublicAddressUnreachable "public_address_unreachable" "TandemPublicAddressUnreachable" Page 0 "calls-failing"
        "A node has lost its public link, or its peers get no response from its SIP or RTP address",
    CallsFailing "calls_failing" "TandemCallsFailing" Page 0 "calls-failing"
        "A quarter of the recent calls of the cluster, a node or a trunk have failed on the provider's side",
    CallsSilent "calls_silent" "TandemCallsSilent" Page 0 "calls-failing"
        "A quarter of the recent calls of the cluster, a node or a trunk had no audio, or an emergency call had none",
    RegistrationsFalling "registrations_falling" "TandemRegistrationsFalling" Page 0 "calls-failing"
        "A quarter of the phones of the cluster or a node have lost their registrations",
    NodeDisk "node_disk" "TandemDiskTrouble" Page 0 "disk-full"
        "A node's disk is full, slow or failing",
    AudioAtRisk "audio_at_risk" "TandemAudioAtRisk" Page 0 "audio-at-risk"
        "Calls on a node may have choppy audio",
    KernelRelayFailed "kernel_relay_failed" "TandemKernelRelayFailed" Ticket 5 "audio-at-risk"
        "The kernel has stopped forwarding a node's RTP, so its calls take several times the CPU",
    NodeOverloaded "node_overloaded" "TandemRefusesWork" Page 0 "overload"
        "A node is overloaded, and refuses calls",
    TrunkDown "trunk_down" "TandemTrunkDown" Page 0 "trunk-failing"
        "A carrier accepts few calls, or responds to no OPTIONS ping",
    TrunkUnregistered "trunk_unregistered" "TandemTrunkUnregistered" Page 0 "trunk-failing"
        "A trunk's registration fails, so inbound calls can fail",
    TrunkDemoted "trunk_demoted" "TandemTrunkDemoted" Ticket 0 "trunk-failing"
        "A trunk is tried last because of its poor quality",
    TrunkTestFailed "trunk_test_failed" "TandemTrunkTestFailed" Ticket 0 "trunk-failing"
        "A trunk's scheduled test has failed, or cannot start",
    FraudBlock "fraud_block" "TandemFraudBlock" Page 0 "account-blocked"
        "An extension is blocked for suspected toll fraud",
    PasswordMisused "password_misused" "TandemPasswordMisused" Ticket 60 "account-blocked"
        "A right SIP password has come from a network that is not allowed, so it is probably stolen",
    SpendLimit "spend_limit" "TandemSpendLimit" Customer 15 "account-blocked"
        "A tenant's spend limit is reached, or has refused a call",
    LowBalance "low_balance" "TandemLowBalance" Customer 0 "account-blocked"
        "A tenant's balance is low or used up",
    TaskFailing "task_failing" "TandemTaskFailing" Ticket 0 "integration-failing"
        "A task at a supplier, payment gateway or mail relay fails",
    InvoiceOverdue "invoice_overdue" "TandemInvoiceOverdue" Customer 0 "account-blocked"
        "A tenant has an overdue invoice",
    PortActionRequired "port_action_required" "TandemPortActionRequired" Customer 0 "account-blocked"
        "A port order must be corrected",
    CustomerChangeFailed "customer_change_failed" "TandemCustomerChangeFailed" Ticket 0 "work-lost"
        "A change of many customers has not started for some of them",
    IntegrationFailing "integration_failing" "TandemIntegrationFailing" Ticket 0 "integration-failing"
        "The last exchange with another system has failed",
    StirCertificateExpiring "stir_certificate_expiring" "TandemStirCertificateExpires" Escalating 0 "certificate-expiring"
        "A STIR/SHAKEN certificate expires within 14 days",
    BackupTooOld "backup_too_old" "TandemBackupTooOld" Ticket 0 "backup-too-old"
        "The last scheduled backup is too old",
    CertificateExpiring "certificate_expiring" "TandemCertificateExpiring" Escalating 0 "certificate-expiring"
        "A TLS or cluster certificate expires soon, or cannot be ordered",
    DiskLow "disk_low" "TandemDiskLow" Escalating 0 "disk-full"
        "A node has little free disk space; below 2 GB it stores no recordings or voicemail",
    ClockSkew "clock_skew" "TandemClockSkew" Escalating 0 "clock-wrong"
        "A clock or cluster time is wrong, or a downtime is not confirmed",
    DataDamaged "data_damaged" "TandemDataDamaged" Page 0 "disk-rot"
        "A node has damaged data that it has not repaired",
    BooksDiffer "books_differ" "TandemBooksDiffer" Page 0 "books-differ"
        "Balances, invoices, ledger and CDRs do not agree",
    BankDiffers "bank_differs" "TandemBankDiffers" Ticket 0 "books-differ"
        "A bank account's balance in the books differs from its statement",
    ClusterForked "cluster_forked" "TandemTwoForks" Page 0 "quorum-lost"
        "Two survivors were forced apart, and both run",
    LostNodeServed "lost_node_served" "TandemLostNodeServed" Page 0 "quorum-lost"
        "A node that was declared lost has writes that the cluster lacks, and is not salvaged yet",
    RestoredCopy "restored_copy" "TandemRestoredCopy" Page 0 "restore"
        "A restored cluster holds back because of its original, or has replaced one of which nodes still run",
    StateDiverged "state_diverged" "TandemStateDiverged" Page 0 "state-diverged"
        "The nodes' replicated states differ, or nodes run on older copies of their disks",
    ApplyFailed "apply_failed" "TandemApplyFailed" Page 0 "apply-failed"
        "An entry of the Raft log panics, so a node takes only emergency calls",
    ErasureStalled "erasure_stalled" "TandemErasureStalled" Ticket 0 "erasure-stalled"
        "An erased person's data is still on a disk after 12 hours",
    MoveStuck "move_stuck" "TandemMoveStuck" Escalating 0 "move-stuck"
        "A tenant's move to another cluster has failed for a minute",
    ShareNearlyFull "share_nearly_full" "TandemShareNearlyFull" Escalating 0 "share-full"
        "A shared table, or a tenant's share of one, is 80% full",
    FeedBacklog "feed_backlog" "TandemFeedBacklog" Ticket 0 "integration-failing"
        "A CDR feed has not delivered a CDR for five minutes",
    DeliveriesSkipped "deliveries_skipped" "TandemDeliveriesSkipped" Ticket 0 "work-lost"
        "A webhook, CRM or CDR feed has skipped deliveries, which wait to be retried or dismissed",
    JobFailing "job_failing" "TandemJobFailing" Ticket 0 "integration-failing"
        "A background job, such as invoicing or e-mail, keeps failing",
    SpendCap "spend_cap" "TandemSpendCap" Page 15 "account-blocked"
        "The provider's spend cap has refused a call",
    CallsLost "calls_lost" "TandemCallsNotTakenOver" Page 15 "work-lost"
        "A node has ended or refused calls because of a fault of its own",
    TakeoverSilent "takeover_silent" "TandemTakeoverSilent" Page 15 "work-lost"
        "A call had no audio after it moved to another node",
    AudioLost "audio_lost" "TandemAudioLost" Page 15 "work-lost"
        "A recording, voicemail message or fax was not stored, or a prompt not played",
    MessageLost "message_lost" "TandemMessageLost" Ticket 15 "work-lost"
        "An e-mail, webhook event or CRM entry was given up",
    MoneyAtRisk "money_at_risk" "TandemMoneyAtRisk" Page 15 "work-lost"
        "Calls are rated with an old rate deck, or a payment has the wrong amount",
    InternalError "internal_error" "TandemInternalError" Ticket 15 "work-lost"
        "A node has logged an error that no other alert covers",
}

impl AlertKind {
    pub const fn name(self) -> &'static str {
        self.declaration().name
    }

    pub fn named(name: &str) -> Option<AlertKind> {
        AlertKind::ALL.iter().copied().find(|kind| kind.name() == name)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_kind_has_the_same_name_in_json_and_in_metrics() {
        for kind in AlertKind::ALL {
            assert_eq!(serde_json::to_value(kind).unwrap(), kind.name());
        }
    }
}
