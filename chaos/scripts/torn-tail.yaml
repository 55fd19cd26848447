# The power of a node fails in the middle of a write, twice: what was never synced is gone, but for its first seven bytes.
workload:
  for_s: 28
  calls:
    - {count: 6, from: n1, to: n1}
    - {count: 6, from: n2, to: n3}
  registrations_per_second: 8
  writes_per_second: 6
steps:
  - {at_s: 4, fault: torn-tail, node: leader, for_s: 3}
  # The first node has ten seconds to come back, and may be the follower.
  - {at_s: 17, fault: torn-tail, node: follower, for_s: 3}
invariants: [all]
bounds: {audio_gap_ms: 1500}
