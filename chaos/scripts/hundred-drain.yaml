# A hundred calls with sound are handed over one by one while their node is emptied, and nobody hears it. It needs the
# release binary.
workload:
  for_s: 24
  calls:
    - {count: 50, from: n1, to: n1}
    - {count: 50, from: n1, to: n3}
  registrations_per_second: 4
  writes_per_second: 2
steps:
  - {at_s: 8, fault: stop, node: n1, for_s: 6}
invariants: [all]
bounds: {audio_gap_ms: 200, audio_gap_p99_ms: 150, memory_growth_mb: 96}
