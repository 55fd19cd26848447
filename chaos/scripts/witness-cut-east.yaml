# Site east is cut off from both other sites, but phones still reach it. It is fenced, and west takes its calls.
layout: witness
site_delay_ms: 30
workload:
  for_s: 24
  calls:
    - {count: 4, from: n1, to: n1}
    - {count: 4, from: n2, to: n2}
    - {count: 4, from: n1, to: n2}
    - {count: 4, from: n2, to: n1}
  registrations_per_second: 4
  writes_per_second: 2
steps:
  - {at_s: 4, fault: partition, site: east, for_s: 8}
invariants: [all]
bounds: {audio_gap_ms: 3000}
