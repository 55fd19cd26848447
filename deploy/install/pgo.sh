#!/bin/sh
# The llvm-profdata of the compiler's LLVM version, for deploy/pgo.sh. Without it, the build gives a slower binary.
[ ! -x "$(rustc --print target-libdir)/../bin/llvm-profdata" ] || exit 0
llvm=$(rustc -vV | sed -n 's/^LLVM version: \([0-9]*\).*/\1/p')
"$(dirname "$0")/apt.sh" "llvm-$llvm=llvm-profdata-$llvm" || echo "install: going on without llvm-profdata"
