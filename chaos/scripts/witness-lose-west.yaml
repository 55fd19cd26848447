# Site west dies without a notice. East keeps the quorum with the witness, and takes all calls.
layout: witness
site_delay_ms: 30
workload:
  for_s: 24
  calls:
    - {count: 4, from: n1, to: n1}
    - {count: 4, from: n2, to: n2}
    - {count: 4, from: n1, to: n2}
    - {count: 4, from: n2, to: n1}
  short_calls: {per_second: 1, talk_s: 2, from: n1, to: n1}
  registrations_per_second: 4
  writes_per_second: 2
steps:
  - {at_s: 4, fault: kill-guard, node: n2, for_s: 8}
invariants: [all]
bounds: {audio_gap_ms: 3000}
