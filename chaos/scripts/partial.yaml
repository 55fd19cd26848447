# One partial fault, drawn from the seed, for 80 s. The rest of the run shows that its alerts clear.
workload:
  for_s: 250
  short_calls: {per_second: 1, talk_s: 6, from: n1, to: n2}
  registrations_per_second: 1
  writes_per_second: 1
steps:
  - {at_s: 10, fault: random-partial, faults: 1, for_s: 240}
invariants: [harm-is-alerted, no-acknowledged-write-lost, applied-once, hash-equal, nothing-left]
