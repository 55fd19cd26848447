# A damaged file, a restored copy beside its original, and a forced quorum whose old majority goes on serving. The seed
# draws their order, their nodes and the file.
workload:
  for_s: 100
  writes_per_second: 3
steps:
  - {at_s: 4, fault: random-disaster, faults: 3, for_s: 96}
invariants: [one-side, no-acknowledged-write-lost, hash-equal, nothing-left]
