# Without a fault, no alert is raised.
workload:
  for_s: 130
  calls:
    - {count: 2, from: n2, to: n3}
  short_calls: {per_second: 1, talk_s: 6, from: n1, to: n2}
  registrations_per_second: 1
  writes_per_second: 1
steps: []
invariants: [all]
