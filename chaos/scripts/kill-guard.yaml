# The guard of the node that owns twelve calls dies, and the node's process with it. Nobody can prove that, so that the lease
# has to run out: DESIGN 3 gives the audio three seconds.
workload:
  for_s: 18
  calls:
    - {count: 6, from: n3, to: n3}
    - {count: 6, from: n3, to: n2}
  short_calls: {per_second: 1, talk_s: 2, from: n2, to: n1}
  registrations_per_second: 4
  writes_per_second: 2
steps:
  - {at_s: 4, fault: kill-guard, node: n3, for_s: 5}
invariants: [all]
bounds: {audio_gap_ms: 3000}
