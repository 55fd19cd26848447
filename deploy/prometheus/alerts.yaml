# Alerts for Prometheus. Scrape /metrics of every node with job="tandem"; each alert names its runbook.
# The first group has what only Prometheus can see. The second has a rule for each of Tandem's own alerts.
# Checked by `promtool check rules` and tried by `promtool test rules alerts_test.yaml` (deploy/check.sh).
groups:
  - name: tandem
    rules:
      - alert: TandemNodeUnreachable
        expr: up{job="tandem"} == 0
        for: 15s
        labels: {severity: page}
        annotations:
          summary: "{{ $labels.instance }} does not answer"
          runbook: deploy/runbooks/node-lost.md
      - alert: TandemCutOff
        expr: tandem_quorum{job="tandem"} == 0 and on () max(tandem_quorum{job="tandem"}) == 1
        for: 15s
        labels: {severity: page}
        annotations:
          summary: "{{ $labels.instance }} answers but is cut off from the others: phones that reach no other node can't call"
          runbook: deploy/runbooks/site-cut-off.md
      - alert: TandemNotReady
        expr: >-
          tandem_ready{job="tandem"} == 0 and on (instance) tandem_quorum{job="tandem"} == 1
          unless on (instance) tandem_witness{job="tandem"} == 1
        for: 1m
        labels: {severity: ticket}
        annotations:
          summary: "{{ $labels.instance }} sees a quorum but takes no calls"
          runbook: deploy/runbooks/node-lost.md
      - alert: TandemSurvivesNoLoss
        expr: max(tandem_members_down{job="tandem"} unless on (instance) tandem_voters_down{job="tandem"} == 0) > 0
        for: 2m
        labels: {severity: ticket}
        annotations:
          summary: "a member has been down for two minutes: the next loss may stop the cluster"
          runbook: deploy/runbooks/node-lost.md
      - alert: TandemRenewalsMissed
        expr: increase(tandem_lease_renewals_missed_total{job="tandem"}[5m]) > 20
        labels: {severity: ticket}
        annotations:
          summary: "{{ $labels.instance }} misses renewals of its lease: the disk or the network is slow"
          runbook: deploy/runbooks/node-lost.md
      - alert: TandemElectionsOften
        expr: changes(tandem_raft_term{job="tandem"}[10m]) > 5
        labels: {severity: ticket}
        annotations:
          summary: "the leader changes again and again"
          runbook: deploy/runbooks/node-lost.md
      - alert: TandemDiskSlow
        expr: >-
          histogram_quantile(0.99, sum by (instance, le) (rate(tandem_raft_log_sync_seconds_bucket{job="tandem"}[5m]))) > 0.2
        for: 5m
        labels: {severity: ticket}
        annotations:
          summary: "{{ $labels.instance }} takes more than 0.2 s to bring an entry to its disk"
          runbook: deploy/runbooks/disk-full.md
      - alert: TandemCommitsSlow
        expr: >-
          histogram_quantile(0.99, sum by (instance, le) (rate(tandem_commit_seconds_bucket{job="tandem"}[5m]))) > 0.5
        for: 5m
        labels: {severity: ticket}
        annotations:
          summary: "{{ $labels.instance }} waits more than half a second for commits"
          runbook: deploy/runbooks/node-lost.md
      - alert: TandemPortsExhausted
        expr: increase(tandem_rtp_ports_exhausted_total{job="tandem"}[5m]) > 0
        labels: {severity: page}
        annotations:
          summary: "{{ $labels.instance }} refused calls for want of RTP ports: widen rtp.ports"
          runbook: docs/operations/monitoring.md
      - alert: TandemActorsGivenUp
        expr: increase(tandem_actor_given_up_total{job="tandem"}[15m]) > 0
        labels: {severity: ticket}
        annotations:
          summary: "{{ $labels.instance }} ended a call or registration that panicked again and again: report data/fixtures"
          runbook: docs/operations/monitoring.md
      - alert: TandemServicePanics
        expr: increase(tandem_service_restarts_total{job="tandem"}[15m]) > 0
        labels: {severity: ticket}
        annotations:
          summary: "{{ $labels.instance }} restarted the service {{ $labels.service }} after a panic: report its log"
          runbook: docs/operations/monitoring.md
      - alert: TandemTakeoverUntold
        expr: increase(tandem_takeover_untold_total{job="tandem"}[10m]) > 0
        labels: {severity: ticket}
        annotations:
          summary: "phones of calls that {{ $labels.instance }} took over can't be told where their call is"
          runbook: deploy/runbooks/node-lost.md
      # For a trunk beyond the limit of labels, the series starts with its first event, which `increase` does not see.
      - alert: TandemTakeoverRefused
        expr: >-
          sum by (trunk) (increase(tandem_takeover_refused_total{job="tandem"}[10m]) > 0
          or (tandem_takeover_refused_total{job="tandem"} unless tandem_takeover_refused_total{job="tandem"} offset 10m)) > 0
        labels: {severity: ticket}
        annotations:
          summary: "the carrier of trunk {{ $labels.trunk }} has refused takeovers, so calls have ended"
          runbook: deploy/runbooks/trunk-failing.md
      - alert: TandemLookupFailing
        expr: >-
          sum by (trunk) (increase(tandem_trunk_lookups_total{job="tandem",result=~"failed|silent"}[10m]))
          > 5 + sum by (trunk) (increase(tandem_trunk_lookups_total{job="tandem"}[10m])) / 2
        labels: {severity: ticket}
        annotations:
          summary: "the redirect server of trunk {{ $labels.trunk }} fails, so its calls wait and are not screened"
          runbook: deploy/runbooks/trunk-failing.md
      - alert: TandemG729FramesDropped
        expr: increase(tandem_g729_frames_dropped_total{job="tandem"}[5m]) > 50
        labels: {severity: ticket}
        annotations:
          summary: "{{ $labels.instance }} drops G.729 audio, because tandem-g729 is behind or fails"
          runbook: deploy/runbooks/audio-at-risk.md
  # Generated by src/reference/alerts.rs from the table of alerts. Do not edit.
  - name: tandem-alerts
    rules:
      - alert: TandemEmergencyCallFailed
        expr: max(tandem_alerts{job="tandem", kind="emergency_call_failed"}) > 0
        for: 0s
        labels: {severity: page, kind: emergency_call_failed}
        annotations:
          summary: "An emergency call has not reached the emergency service"
          runbook: deploy/runbooks/emergency-call.md
      - alert: TandemEmergencyCallFlood
        expr: max(tandem_alerts{job="tandem", kind="emergency_call_flood"}) > 0
        for: 0s
        labels: {severity: page, kind: emergency_call_flood}
        annotations:
          summary: "One tenant has made ten emergency calls in ten minutes"
          runbook: deploy/runbooks/emergency-call.md
      - alert: TandemEmergencyAddressUnregistered
        expr: max(tandem_alerts{job="tandem", kind="emergency_address_unregistered"}) > 0
        for: 15s
        labels: {severity: ticket, kind: emergency_address_unregistered}
        annotations:
          summary: "An operator has to register the emergency address of a DID with its carrier"
          runbook: deploy/runbooks/emergency-call.md
      - alert: TandemNoQuorum
        expr: max(tandem_alerts{job="tandem", kind="no_quorum"}) > 0
        for: 15s
        labels: {severity: page, kind: no_quorum}
        annotations:
          summary: "A node reaches no quorum. Outside survival mode, it refuses new calls except emergency calls"
          runbook: deploy/runbooks/quorum-lost.md
      - alert: TandemSurvivalMode
        expr: max(tandem_alerts{job="tandem", kind="survival_mode"}) > 0 unless max(tandem_alerts_critical{job="tandem", kind="survival_mode"}) > 0
        for: 15s
        labels: {severity: ticket, kind: survival_mode}
        annotations:
          summary: "A node connects calls without a quorum, or a former node still holds survival allowances"
          runbook: deploy/runbooks/survival-mode.md
      - alert: TandemSurvivalMode
        expr: max(tandem_alerts_critical{job="tandem", kind="survival_mode"}) > 0
        for: 15s
        labels: {severity: page, kind: survival_mode}
        annotations:
          summary: "A node connects calls without a quorum, or a former node still holds survival allowances"
          runbook: deploy/runbooks/survival-mode.md
      - alert: TandemNoNodeReady
        expr: max(tandem_alerts{job="tandem", kind="no_node_ready"}) > 0
        for: 15s
        labels: {severity: page, kind: no_node_ready}
        annotations:
          summary: "Every full node is down or drained"
          runbook: deploy/runbooks/node-lost.md
      - alert: TandemNodeDown
        expr: max(tandem_alerts{job="tandem", kind="node_down"}) > 0
        for: 15s
        labels: {severity: page, kind: node_down}
        annotations:
          summary: "A node holds no lease"
          runbook: deploy/runbooks/node-lost.md
      - alert: TandemPublicAddressUnreachable
        expr: max(tandem_alerts{job="tandem", kind="public_address_unreachable"}) > 0
        for: 15s
        labels: {severity: page, kind: public_address_unreachable}
        annotations:
          summary: "A node has lost its public link, or its peers get no response from its SIP or RTP address"
          runbook: deploy/runbooks/calls-failing.md
      - alert: TandemCallsFailing
        expr: max(tandem_alerts{job="tandem", kind="calls_failing"}) > 0
        for: 15s
        labels: {severity: page, kind: calls_failing}
        annotations:
          summary: "A quarter of the recent calls of the cluster, a node or a trunk have failed on the provider's side"
          runbook: deploy/runbooks/calls-failing.md
      - alert: TandemCallsSilent
        expr: max(tandem_alerts{job="tandem", kind="calls_silent"}) > 0
        for: 15s
        labels: {severity: page, kind: calls_silent}
        annotations:
          summary: "A quarter of the recent calls of the cluster, a node or a trunk had no audio, or an emergency call had none"
          runbook: deploy/runbooks/calls-failing.md
      - alert: TandemRegistrationsFalling
        expr: max(tandem_alerts{job="tandem", kind="registrations_falling"}) > 0
        for: 15s
        labels: {severity: page, kind: registrations_falling}
        annotations:
          summary: "A quarter of the phones of the cluster or a node have lost their registrations"
          runbook: deploy/runbooks/calls-failing.md
      - alert: TandemDiskTrouble
        expr: max(tandem_alerts{job="tandem", kind="node_disk"}) > 0
        for: 15s
        labels: {severity: page, kind: node_disk}
        annotations:
          summary: "A node's disk is full, slow or failing"
          runbook: deploy/runbooks/disk-full.md
      - alert: TandemAudioAtRisk
        expr: max(tandem_alerts{job="tandem", kind="audio_at_risk"}) > 0
        for: 15s
        labels: {severity: page, kind: audio_at_risk}
        annotations:
          summary: "Calls on a node may have choppy audio"
          runbook: deploy/runbooks/audio-at-risk.md
      - alert: TandemKernelRelayFailed
        expr: max(tandem_alerts{job="tandem", kind="kernel_relay_failed"}) > 0
        for: 0s
        labels: {severity: ticket, kind: kernel_relay_failed}
        annotations:
          summary: "The kernel has stopped forwarding a node's RTP, so its calls take several times the CPU"
          runbook: deploy/runbooks/audio-at-risk.md
      - alert: TandemRefusesWork
        expr: max(tandem_alerts{job="tandem", kind="node_overloaded"}) > 0
        for: 15s
        labels: {severity: page, kind: node_overloaded}
        annotations:
          summary: "A node is overloaded, and refuses calls"
          runbook: deploy/runbooks/overload.md
      - alert: TandemTrunkDown
        expr: max(tandem_alerts{job="tandem", kind="trunk_down"}) > 0
        for: 15s
        labels: {severity: page, kind: trunk_down}
        annotations:
          summary: "A carrier accepts few calls, or responds to no OPTIONS ping"
          runbook: deploy/runbooks/trunk-failing.md
      - alert: TandemTrunkUnregistered
        expr: max(tandem_alerts{job="tandem", kind="trunk_unregistered"}) > 0
        for: 15s
        labels: {severity: page, kind: trunk_unregistered}
        annotations:
          summary: "A trunk's registration fails, so inbound calls can fail"
          runbook: deploy/runbooks/trunk-failing.md
      - alert: TandemTrunkDemoted
        expr: max(tandem_alerts{job="tandem", kind="trunk_demoted"}) > 0
        for: 15s
        labels: {severity: ticket, kind: trunk_demoted}
        annotations:
          summary: "A trunk is tried last because of its poor quality"
          runbook: deploy/runbooks/trunk-failing.md
      - alert: TandemTrunkTestFailed
        expr: max(tandem_alerts{job="tandem", kind="trunk_test_failed"}) > 0
        for: 15s
        labels: {severity: ticket, kind: trunk_test_failed}
        annotations:
          summary: "A trunk's scheduled test has failed, or cannot start"
          runbook: deploy/runbooks/trunk-failing.md
      - alert: TandemFraudBlock
        expr: max(tandem_alerts{job="tandem", kind="fraud_block"}) > 0
        for: 15s
        labels: {severity: page, kind: fraud_block}
        annotations:
          summary: "An extension is blocked for suspected toll fraud"
          runbook: deploy/runbooks/account-blocked.md
      - alert: TandemPasswordMisused
        expr: max(tandem_alerts{job="tandem", kind="password_misused"}) > 0
        for: 0s
        labels: {severity: ticket, kind: password_misused}
        annotations:
          summary: "A right SIP password has come from a network that is not allowed, so it is probably stolen"
          runbook: deploy/runbooks/account-blocked.md
      - alert: TandemSpendLimit
        expr: max(tandem_alerts{job="tandem", kind="spend_limit"}) > 0
        for: 0s
        labels: {severity: info, kind: spend_limit}
        annotations:
          summary: "A tenant's spend limit is reached, or has refused a call"
          runbook: deploy/runbooks/account-blocked.md
      - alert: TandemLowBalance
        expr: max(tandem_alerts{job="tandem", kind="low_balance"}) > 0
        for: 15s
        labels: {severity: info, kind: low_balance}
        annotations:
          summary: "A tenant's balance is low or used up"
          runbook: deploy/runbooks/account-blocked.md
      - alert: TandemTaskFailing
        expr: max(tandem_alerts{job="tandem", kind="task_failing"}) > 0
        for: 15s
        labels: {severity: ticket, kind: task_failing}
        annotations:
          summary: "A task at a supplier, payment gateway or mail relay fails"
          runbook: deploy/runbooks/integration-failing.md
      - alert: TandemInvoiceOverdue
        expr: max(tandem_alerts{job="tandem", kind="invoice_overdue"}) > 0
        for: 15s
        labels: {severity: info, kind: invoice_overdue}
        annotations:
          summary: "A tenant has an overdue invoice"
          runbook: deploy/runbooks/account-blocked.md
      - alert: TandemPortActionRequired
        expr: max(tandem_alerts{job="tandem", kind="port_action_required"}) > 0
        for: 15s
        labels: {severity: info, kind: port_action_required}
        annotations:
          summary: "A port order must be corrected"
          runbook: deploy/runbooks/account-blocked.md
      - alert: TandemCustomerChangeFailed
        expr: max(tandem_alerts{job="tandem", kind="customer_change_failed"}) > 0
        for: 15s
        labels: {severity: ticket, kind: customer_change_failed}
        annotations:
          summary: "A change of many customers has not started for some of them"
          runbook: deploy/runbooks/work-lost.md
      - alert: TandemIntegrationFailing
        expr: max(tandem_alerts{job="tandem", kind="integration_failing"}) > 0
        for: 15s
        labels: {severity: ticket, kind: integration_failing}
        annotations:
          summary: "The last exchange with another system has failed"
          runbook: deploy/runbooks/integration-failing.md
      - alert: TandemStirCertificateExpires
        expr: max(tandem_alerts{job="tandem", kind="stir_certificate_expiring"}) > 0 unless max(tandem_alerts_critical{job="tandem", kind="stir_certificate_expiring"}) > 0
        for: 15s
        labels: {severity: ticket, kind: stir_certificate_expiring}
        annotations:
          summary: "A STIR/SHAKEN certificate expires within 14 days"
          runbook: deploy/runbooks/certificate-expiring.md
      - alert: TandemStirCertificateExpires
        expr: max(tandem_alerts_critical{job="tandem", kind="stir_certificate_expiring"}) > 0
        for: 15s
        labels: {severity: page, kind: stir_certificate_expiring}
        annotations:
          summary: "A STIR/SHAKEN certificate expires within 14 days"
          runbook: deploy/runbooks/certificate-expiring.md
      - alert: TandemBackupTooOld
        expr: max(tandem_alerts{job="tandem", kind="backup_too_old"}) > 0
        for: 15s
        labels: {severity: ticket, kind: backup_too_old}
        annotations:
          summary: "The last scheduled backup is too old"
          runbook: deploy/runbooks/backup-too-old.md
      - alert: TandemCertificateExpiring
        expr: max(tandem_alerts{job="tandem", kind="certificate_expiring"}) > 0 unless max(tandem_alerts_critical{job="tandem", kind="certificate_expiring"}) > 0
        for: 15s
        labels: {severity: ticket, kind: certificate_expiring}
        annotations:
          summary: "A TLS or cluster certificate expires soon, or cannot be ordered"
          runbook: deploy/runbooks/certificate-expiring.md
      - alert: TandemCertificateExpiring
        expr: max(tandem_alerts_critical{job="tandem", kind="certificate_expiring"}) > 0
        for: 15s
        labels: {severity: page, kind: certificate_expiring}
        annotations:
          summary: "A TLS or cluster certificate expires soon, or cannot be ordered"
          runbook: deploy/runbooks/certificate-expiring.md
      - alert: TandemDiskLow
        expr: max(tandem_alerts{job="tandem", kind="disk_low"}) > 0 unless max(tandem_alerts_critical{job="tandem", kind="disk_low"}) > 0
        for: 15s
        labels: {severity: ticket, kind: disk_low}
        annotations:
          summary: "A node has little free disk space; below 2 GB it stores no recordings or voicemail"
          runbook: deploy/runbooks/disk-full.md
      - alert: TandemDiskLow
        expr: max(tandem_alerts_critical{job="tandem", kind="disk_low"}) > 0
        for: 15s
        labels: {severity: page, kind: disk_low}
        annotations:
          summary: "A node has little free disk space; below 2 GB it stores no recordings or voicemail"
          runbook: deploy/runbooks/disk-full.md
      - alert: TandemClockSkew
        expr: max(tandem_alerts{job="tandem", kind="clock_skew"}) > 0 unless max(tandem_alerts_critical{job="tandem", kind="clock_skew"}) > 0
        for: 15s
        labels: {severity: ticket, kind: clock_skew}
        annotations:
          summary: "A clock or cluster time is wrong, or a downtime is not confirmed"
          runbook: deploy/runbooks/clock-wrong.md
      - alert: TandemClockSkew
        expr: max(tandem_alerts_critical{job="tandem", kind="clock_skew"}) > 0
        for: 15s
        labels: {severity: page, kind: clock_skew}
        annotations:
          summary: "A clock or cluster time is wrong, or a downtime is not confirmed"
          runbook: deploy/runbooks/clock-wrong.md
      - alert: TandemDataDamaged
        expr: max(tandem_alerts{job="tandem", kind="data_damaged"}) > 0
        for: 15s
        labels: {severity: page, kind: data_damaged}
        annotations:
          summary: "A node has damaged data that it has not repaired"
          runbook: deploy/runbooks/disk-rot.md
      - alert: TandemBooksDiffer
        expr: max(tandem_alerts{job="tandem", kind="books_differ"}) > 0
        for: 15s
        labels: {severity: page, kind: books_differ}
        annotations:
          summary: "Balances, invoices, ledger and CDRs do not agree"
          runbook: deploy/runbooks/books-differ.md
      - alert: TandemBankDiffers
        expr: max(tandem_alerts{job="tandem", kind="bank_differs"}) > 0
        for: 15s
        labels: {severity: ticket, kind: bank_differs}
        annotations:
          summary: "A bank account's balance in the books differs from its statement"
          runbook: deploy/runbooks/books-differ.md
      - alert: TandemTwoForks
        expr: max(tandem_alerts{job="tandem", kind="cluster_forked"}) > 0
        for: 15s
        labels: {severity: page, kind: cluster_forked}
        annotations:
          summary: "Two survivors were forced apart, and both run"
          runbook: deploy/runbooks/quorum-lost.md
      - alert: TandemLostNodeServed
        expr: max(tandem_alerts{job="tandem", kind="lost_node_served"}) > 0
        for: 15s
        labels: {severity: page, kind: lost_node_served}
        annotations:
          summary: "A node that was declared lost has writes that the cluster lacks, and is not salvaged yet"
          runbook: deploy/runbooks/quorum-lost.md
      - alert: TandemRestoredCopy
        expr: max(tandem_alerts{job="tandem", kind="restored_copy"}) > 0
        for: 15s
        labels: {severity: page, kind: restored_copy}
        annotations:
          summary: "A restored cluster holds back because of its original, or has replaced one of which nodes still run"
          runbook: deploy/runbooks/restore.md
      - alert: TandemStateDiverged
        expr: max(tandem_alerts{job="tandem", kind="state_diverged"}) > 0
        for: 15s
        labels: {severity: page, kind: state_diverged}
        annotations:
          summary: "The nodes' replicated states differ, or nodes run on older copies of their disks"
          runbook: deploy/runbooks/state-diverged.md
      - alert: TandemApplyFailed
        expr: max(tandem_alerts{job="tandem", kind="apply_failed"}) > 0
        for: 15s
        labels: {severity: page, kind: apply_failed}
        annotations:
          summary: "An entry of the Raft log panics, so a node takes only emergency calls"
          runbook: deploy/runbooks/apply-failed.md
      - alert: TandemErasureStalled
        expr: max(tandem_alerts{job="tandem", kind="erasure_stalled"}) > 0
        for: 15s
        labels: {severity: ticket, kind: erasure_stalled}
        annotations:
          summary: "An erased person's data is still on a disk after 12 hours"
          runbook: deploy/runbooks/erasure-stalled.md
      - alert: TandemMoveStuck
        expr: max(tandem_alerts{job="tandem", kind="move_stuck"}) > 0 unless max(tandem_alerts_critical{job="tandem", kind="move_stuck"}) > 0
        for: 15s
        labels: {severity: ticket, kind: move_stuck}
        annotations:
          summary: "A tenant's move to another cluster has failed for a minute"
          runbook: deploy/runbooks/move-stuck.md
      - alert: TandemMoveStuck
        expr: max(tandem_alerts_critical{job="tandem", kind="move_stuck"}) > 0
        for: 15s
        labels: {severity: page, kind: move_stuck}
        annotations:
          summary: "A tenant's move to another cluster has failed for a minute"
          runbook: deploy/runbooks/move-stuck.md
      - alert: TandemShareNearlyFull
        expr: max(tandem_alerts{job="tandem", kind="share_nearly_full"}) > 0 unless max(tandem_alerts_critical{job="tandem", kind="share_nearly_full"}) > 0
        for: 15s
        labels: {severity: ticket, kind: share_nearly_full}
        annotations:
          summary: "A shared table, or a tenant's share of one, is 80% full"
          runbook: deploy/runbooks/share-full.md
      - alert: TandemShareNearlyFull
        expr: max(tandem_alerts_critical{job="tandem", kind="share_nearly_full"}) > 0
        for: 15s
        labels: {severity: page, kind: share_nearly_full}
        annotations:
          summary: "A shared table, or a tenant's share of one, is 80% full"
          runbook: deploy/runbooks/share-full.md
      - alert: TandemFeedBacklog
        expr: max(tandem_alerts{job="tandem", kind="feed_backlog"}) > 0
        for: 15s
        labels: {severity: ticket, kind: feed_backlog}
        annotations:
          summary: "A CDR feed has not delivered a CDR for five minutes"
          runbook: deploy/runbooks/integration-failing.md
      - alert: TandemDeliveriesSkipped
        expr: max(tandem_alerts{job="tandem", kind="deliveries_skipped"}) > 0
        for: 15s
        labels: {severity: ticket, kind: deliveries_skipped}
        annotations:
          summary: "A webhook, CRM or CDR feed has skipped deliveries, which wait to be retried or dismissed"
          runbook: deploy/runbooks/work-lost.md
      - alert: TandemJobFailing
        expr: max(tandem_alerts{job="tandem", kind="job_failing"}) > 0
        for: 15s
        labels: {severity: ticket, kind: job_failing}
        annotations:
          summary: "A background job, such as invoicing or e-mail, keeps failing"
          runbook: deploy/runbooks/integration-failing.md
      - alert: TandemSpendCap
        expr: max(tandem_alerts{job="tandem", kind="spend_cap"}) > 0
        for: 0s
        labels: {severity: page, kind: spend_cap}
        annotations:
          summary: "The provider's spend cap has refused a call"
          runbook: deploy/runbooks/account-blocked.md
      - alert: TandemCallsNotTakenOver
        expr: max(tandem_alerts{job="tandem", kind="calls_lost"}) > 0
        for: 0s
        labels: {severity: page, kind: calls_lost}
        annotations:
          summary: "A node has ended or refused calls because of a fault of its own"
          runbook: deploy/runbooks/work-lost.md
      - alert: TandemTakeoverSilent
        expr: max(tandem_alerts{job="tandem", kind="takeover_silent"}) > 0
        for: 0s
        labels: {severity: page, kind: takeover_silent}
        annotations:
          summary: "A call had no audio after it moved to another node"
          runbook: deploy/runbooks/work-lost.md
      - alert: TandemAudioLost
        expr: max(tandem_alerts{job="tandem", kind="audio_lost"}) > 0
        for: 0s
        labels: {severity: page, kind: audio_lost}
        annotations:
          summary: "A recording, voicemail message or fax was not stored, or a prompt not played"
          runbook: deploy/runbooks/work-lost.md
      - alert: TandemMessageLost
        expr: max(tandem_alerts{job="tandem", kind="message_lost"}) > 0
        for: 0s
        labels: {severity: ticket, kind: message_lost}
        annotations:
          summary: "An e-mail, webhook event or CRM entry was given up"
          runbook: deploy/runbooks/work-lost.md
      - alert: TandemMoneyAtRisk
        expr: max(tandem_alerts{job="tandem", kind="money_at_risk"}) > 0
        for: 0s
        labels: {severity: page, kind: money_at_risk}
        annotations:
          summary: "Calls are rated with an old rate deck, or a payment has the wrong amount"
          runbook: deploy/runbooks/work-lost.md
      - alert: TandemInternalError
        expr: max(tandem_alerts{job="tandem", kind="internal_error"}) > 0
        for: 0s
        labels: {severity: ticket, kind: internal_error}
        annotations:
          summary: "A node has logged an error that no other alert covers"
          runbook: deploy/runbooks/work-lost.md
