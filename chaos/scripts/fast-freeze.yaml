# With fast detection, each machine of the larger site stands still while it has the calls. One of them is the leader.
fast_detection: true
workload:
  for_s: 26
  calls:
    - {count: 6, from: n1, to: n1}
    - {count: 6, from: n1, to: n3}
  registrations_per_second: 4
  writes_per_second: 2
steps:
  - {at_s: 4, fault: freeze, node: owner, for_s: 4}
  - {at_s: 16, fault: freeze, node: owner, for_s: 4}
invariants: [all]
bounds: {audio_gap_ms: 1700}
