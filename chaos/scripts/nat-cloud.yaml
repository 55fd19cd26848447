# The nodes are behind a cloud's 1:1 NAT, and a node's process dies. The cloud needs two seconds to move its service
# address. Phones behind their own NAT reach only the public addresses, and the other phones only the private ones.
cloud_move_ms: 2000
workload:
  for_s: 24
  calls:
    - {count: 4, from: n1, to: n1, nat: true}
    - {count: 4, from: n1, to: n3, nat: true}
    - {count: 4, from: n1, to: n2}
  short_calls: {per_second: 1, talk_s: 2, from: n2, to: n3}
  registrations_per_second: 4
  writes_per_second: 2
steps:
  - {at_s: 4, fault: kill-worker, node: n1, for_s: 8}
invariants: [all]
# Of a re-INVITE or a BYE that is sent as the move begins, the retransmission after 3.5 s is the first that arrives.
bounds: {audio_gap_ms: 5000, billed_short_s: 4}
