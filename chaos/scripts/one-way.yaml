# First nothing of n1 reaches the others, then nothing of the others reaches n3; each for five seconds.
workload:
  for_s: 30
  calls:
    - {count: 6, from: n1, to: n1}
    - {count: 6, from: n3, to: n3}
  registrations_per_second: 4
  writes_per_second: 2
steps:
  - {at_s: 4, fault: one-way, node: n1, direction: out, for_s: 5}
  - {at_s: 18, fault: one-way, node: n3, direction: in, for_s: 5}
invariants: [all]
bounds: {audio_gap_ms: 3000}
