# Six faults drawn from the seed, one after the other: tandem-chaos run --seed N.
workload:
  for_s: 90
  calls:
    - {count: 4, from: n1, to: n2}
    - {count: 4, from: n2, to: n3}
    - {count: 4, from: n3, to: n1}
  registrations_per_second: 4
  writes_per_second: 2
steps:
  - {at_s: 4, fault: random, faults: 6, for_s: 84}
invariants: [all]
bounds: {audio_gap_ms: 3500}
