# A company at work: customers talk to agents whom a queue found for them, people meet in rooms, and what is said is recorded. The process
# that owns most of it dies, and later another node is cut off.
workload:
  for_s: 30
  calls:
    - {count: 10, from: n1, to: n2, by: queue, recorded: true}
    - {count: 10, from: n1, to: n3, by: room}
    - {count: 10, from: n2, to: n3, recorded: true}
  short_calls: {per_second: 1, talk_s: 2, from: n1, to: n2}
  registrations_per_second: 4
  writes_per_second: 2
steps:
  - {at_s: 4, fault: kill-worker, node: n1, for_s: 4}
  - {at_s: 16, fault: partition, node: n2, for_s: 6}
invariants: [all]
bounds: {audio_gap_ms: 4000}
