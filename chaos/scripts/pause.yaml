# The process that owns twelve calls stands still for four seconds, as a machine does that swaps or is migrated. Its calls go
# on elsewhere, and when it goes on itself it says nothing for what is no longer its own. A call whose phone hangs up while it
# stands still is billed up to the last evidence that it was up.
workload:
  for_s: 18
  calls:
    - {count: 6, from: n1, to: n1}
    - {count: 6, from: n1, to: n2}
  short_calls: {per_second: 1, talk_s: 2, from: n1, to: n2}
  registrations_per_second: 4
  writes_per_second: 2
steps:
  - {at_s: 4, fault: pause, node: n1, for_s: 4}
invariants: [all]
bounds: {audio_gap_ms: 3000}
