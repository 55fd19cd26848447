# The two sites lose sight of each other for six seconds. The east has the majority; the calls of the west go on there.
workload:
  for_s: 22
  calls:
    - {count: 6, from: n3, to: n3}
    - {count: 6, from: n1, to: n3}
  registrations_per_second: 4
  writes_per_second: 2
steps:
  - {at_s: 4, fault: partition, site: west, for_s: 6}
invariants: [all]
bounds: {audio_gap_ms: 3000}
