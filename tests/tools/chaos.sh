#!/bin/sh
# What the fault scripts need for a network namespace per node: ip, and nft to cut nodes off from each other. Without
# them, or without root, they run on loopback addresses. The tests of RTP in the kernel need ethtool.
"$(dirname "$0")/apt.sh" iproute2=ip nftables=nft ethtool=ethtool || echo "install: going on without"
# hledger reads the journal in an end-to-end test.
"$(dirname "$0")/apt.sh" hledger=hledger
