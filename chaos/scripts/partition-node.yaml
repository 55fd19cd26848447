# n1 hears no other node and is heard by none for six seconds; its phones still reach it. Its calls go on at the others, and
# it answers nothing but what a fenced node may. A call whose phone hangs up while n1 is cut off and not yet fenced is billed
# up to the last evidence that it was up.
workload:
  for_s: 22
  calls:
    - {count: 6, from: n1, to: n1}
    - {count: 6, from: n1, to: n3}
  short_calls: {per_second: 1, talk_s: 2, from: n1, to: n2}
  registrations_per_second: 4
  writes_per_second: 2
steps:
  - {at_s: 4, fault: partition, node: n1, for_s: 6}
invariants: [all]
bounds: {audio_gap_ms: 3000}
