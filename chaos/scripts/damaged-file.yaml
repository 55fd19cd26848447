# A node dies, and the seed damages one of its files. It repairs that, or it exits and a new node takes its place.
workload:
  for_s: 34
  calls:
    - {count: 6, from: n2, to: n2}
    - {count: 6, from: n1, to: n3}
  registrations_per_second: 4
  writes_per_second: 2
steps:
  - {at_s: 6, fault: damaged-file, node: n2, for_s: 3}
invariants: [all]
bounds: {audio_gap_ms: 1500, back_s: 15}
