# The machine that phones behind a router know stands still, guard and all. When it goes on, its address is its neighbour's, and it says
# nothing from there.
workload:
  for_s: 18
  calls:
    - {count: 6, from: n1, to: n1, nat: true}
    - {count: 6, from: n1, to: n3, nat: true}
  short_calls: {per_second: 1, talk_s: 2, from: n2, to: n3}
  registrations_per_second: 4
  writes_per_second: 2
steps:
  - {at_s: 4, fault: freeze, node: n1, for_s: 5}
invariants: [all]
bounds: {audio_gap_ms: 3500}
