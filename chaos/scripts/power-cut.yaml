# The power fails at both sites at once and comes back after two seconds: nobody is left to say that a node died, and no node is
# left to take the calls. They wait, and the first node that holds a lease again goes on with all of them.
# The phones still send to their old ports. The range is small, so that a node would give one of them to another call.
rtp_pairs: 64
workload:
  for_s: 30
  calls:
    - {count: 6, from: n1, to: n2}
    - {count: 6, from: n3, to: n3}
  registrations_per_second: 4
  writes_per_second: 2
steps:
  - {at_s: 4, fault: kill-guard, node: n1, for_s: 2}
  - {at_s: 4, fault: kill-guard, node: n2, for_s: 2}
  - {at_s: 4, fault: kill-guard, node: n3, for_s: 2}
invariants: [all]
bounds: {audio_gap_ms: 8000, service_gap_ms: 10000, billed_short_s: 8}
