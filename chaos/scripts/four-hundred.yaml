# The promise of DESIGN (P1): four hundred calls with sound, the process that owns all of them is killed. It needs the
# release binary.
workload:
  for_s: 30
  calls:
    - {count: 200, from: n1, to: n1}
    - {count: 200, from: n1, to: n3}
  registrations_per_second: 4
  writes_per_second: 2
steps:
  - {at_s: 10, fault: kill-worker, node: n1, for_s: 6}
invariants: [all]
bounds: {audio_gap_ms: 3000, audio_gap_p99_ms: 1500, memory_growth_mb: 128}
