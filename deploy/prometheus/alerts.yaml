# Alerts for Prometheus. Scrape /metrics of every node with job="tandem"; each alert names its runbook.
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
      - alert: TandemNoQuorum
        expr: max(tandem_quorum{job="tandem"}) == 0
        for: 5s
        labels: {severity: page}
        annotations:
          summary: "no node sees a quorum: no new call or registration is taken"
          runbook: deploy/runbooks/quorum-lost.md
      - alert: TandemCutOff
        expr: tandem_quorum{job="tandem"} == 0 and on () max(tandem_quorum{job="tandem"}) == 1
        for: 15s
        labels: {severity: page}
        annotations:
          summary: "{{ $labels.instance }} answers but is cut off from the others: phones that reach no other node can't call"
          runbook: deploy/runbooks/site-cut-off.md
      - alert: TandemTwoForks
        expr: max by (instance) (tandem_cluster_other_forks{job="tandem"}) > 0
        labels: {severity: page}
        annotations:
          summary: "{{ $labels.instance }} sees another cluster of its name: two survivors were forced apart, and both act"
          runbook: deploy/runbooks/quorum-lost.md
      - alert: TandemNotReady
        expr: >-
          tandem_ready{job="tandem"} == 0 and on (instance) tandem_quorum{job="tandem"} == 1
          unless on (instance) tandem_witness{job="tandem"} == 1
        for: 1m
        labels: {severity: ticket}
        annotations:
          summary: "{{ $labels.instance }} sees a quorum but takes no calls"
          runbook: deploy/runbooks/node-lost.md
      - alert: TandemNoNodeReady
        expr: max(tandem_ready{job="tandem"}) == 0 and max(tandem_quorum{job="tandem"}) == 1
        for: 15s
        labels: {severity: page}
        annotations:
          summary: "the cluster has a quorum, but no node accepts calls: start or undrain a full node"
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
      - alert: TandemDiskTrouble
        expr: tandem_storage_trouble{job="tandem"} > 0
        for: 10s
        labels: {severity: page}
        annotations:
          summary: "the disk of {{ $labels.instance }} is {{ $labels.kind }}"
          runbook: deploy/runbooks/disk-full.md
      - alert: TandemBooksDiffer
        expr: tandem_books_wrong{job="tandem"} > 0
        labels: {severity: page}
        annotations:
          summary: "{{ $labels.instance }} finds balances that are not what their ledger says"
          runbook: deploy/runbooks/books-differ.md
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
      - alert: TandemRefusesWork
        expr: >-
          sum by (instance) (rate(tandem_calls_shed_total{job="tandem"}[5m])) > 1
          or sum by (instance) (rate(tandem_sip_overload_total{job="tandem"}[5m])) > 1
          or sum by (instance) (rate(tandem_proposals_refused_total{job="tandem"}[5m])) > 1
        for: 2m
        labels: {severity: ticket}
        annotations:
          summary: "{{ $labels.instance }} answers 503 because it is overloaded"
          runbook: deploy/runbooks/overload.md
      - alert: TandemStirCertificateExpires
        expr: min(tandem_stir_certificate_remaining_seconds{job="tandem"}) < 14 * 86400
        labels: {severity: ticket}
        annotations:
          summary: a STIR/SHAKEN certificate expires within 14 days; after that, calls go out unsigned
          runbook: docs/guide/stir-shaken.md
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
      - alert: TandemAudioAtRisk
        expr: tandem_audio_alarm{job="tandem"} == 1
        for: 1m
        labels: {severity: page}
        annotations:
          summary: "calls on {{ $labels.instance }} may sound choppy because of {{ $labels.cause }}"
          runbook: deploy/runbooks/audio-at-risk.md
      - alert: TandemServicePanics
        expr: increase(tandem_service_restarts_total{job="tandem"}[15m]) > 0
        labels: {severity: ticket}
        annotations:
          summary: "{{ $labels.instance }} restarted the service {{ $labels.service }} after a panic: report its log"
          runbook: docs/operations/monitoring.md
      - alert: TandemErasureStalled
        expr: max(tandem_erasure_open_seconds{job="tandem"}) > 12 * 3600
        labels: {severity: ticket}
        annotations:
          summary: an erased person's data is still on some node's disk after 12 hours
          runbook: deploy/runbooks/erasure-stalled.md
      - alert: TandemBackupTooOld
        expr: >-
          min by (store) (tandem_backup_age_seconds{job="tandem"} - tandem_backup_max_age_seconds{job="tandem"}) > 0
        for: 5m
        labels: {severity: ticket}
        annotations:
          summary: "the last backup in object store {{ $labels.store }} is too old"
          runbook: deploy/runbooks/backup-too-old.md
      - alert: TandemCallsNotTakenOver
        expr: increase(tandem_calls_not_taken_over_total{job="tandem"}[5m]) > 0
        labels: {severity: page}
        annotations:
          summary: "{{ $labels.instance }} could not go on with calls of a lost node, for want of RTP ports or by a fault: they ended"
          runbook: deploy/runbooks/node-lost.md
      - alert: TandemTakeoverSilent
        expr: >-
          histogram_quantile(0.9, sum by (instance, le) (increase(tandem_takeover_audio_seconds_bucket{job="tandem"}[5m]))) > 2.5
        labels: {severity: ticket}
        annotations:
          summary: "one call in ten that {{ $labels.instance }} took over was heard again only after 2.5 s"
          runbook: deploy/runbooks/node-lost.md
      - alert: TandemTakeoverUntold
        expr: increase(tandem_takeover_untold_total{job="tandem"}[10m]) > 0
        labels: {severity: ticket}
        annotations:
          summary: "phones of calls that {{ $labels.instance }} took over can't be told where their call is"
          runbook: deploy/runbooks/node-lost.md
