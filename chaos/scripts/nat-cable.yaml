# The cable of the node that phones behind a router know is pulled for six seconds.
workload:
  for_s: 20
  calls:
    - {count: 6, from: n1, to: n1, nat: true}
    - {count: 6, from: n1, to: n3, nat: true}
  short_calls: {per_second: 1, talk_s: 2, from: n2, to: n3}
  registrations_per_second: 4
  writes_per_second: 2
steps:
  - {at_s: 4, fault: cable, node: n1, for_s: 6}
invariants: [all]
bounds: {audio_gap_ms: 3500}
