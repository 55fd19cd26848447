# A stranger sends eight thousand INVITEs a second to one node, without a proof, for half a minute. Twenty calls talk on, of twenty new
# ones eighteen succeed at least, nobody loses a lease, and the memory comes back. It needs the release binary.
workload:
  for_s: 38
  calls:
    - {count: 10, from: n1, to: n1}
    - {count: 10, from: n2, to: n1}
  short_calls: {per_second: 0.52, talk_s: 2, from: n1, to: n2}
  registrations_per_second: 4
  writes_per_second: 2
steps:
  - {at_s: 4, fault: strangers, node: n1, per_second: 8000, for_s: 30}
invariants: [all]
bounds: {audio_gap_ms: 300, short_calls_lost: 2, memory_growth_mb: 64}
