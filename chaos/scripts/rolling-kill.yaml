# Each node is killed in its turn and started again, with calls that talk through all three: they are moved and moved again.
workload:
  for_s: 44
  calls:
    - {count: 6, from: n1, to: n2}
    - {count: 6, from: n3, to: n3}
  registrations_per_second: 4
  writes_per_second: 2
steps:
  - {at_s: 4, fault: kill-worker, node: n1, for_s: 4}
  - {at_s: 18, fault: kill-worker, node: n2, for_s: 4}
  - {at_s: 32, fault: kill-worker, node: n3, for_s: 4}
invariants: [all]
bounds: {audio_gap_ms: 1500}
