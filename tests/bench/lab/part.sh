# shellcheck shell=bash disable=SC2154  # tests/bench/run.sh sources this file, and sets the variables.
# The parts of `make bench` that tests/bench/lab/main.py runs.

lab() {
    PYTHONPATH=tests/bench/provider python3 -B tests/bench/lab/main.py "$1" --programs "$bin" --work "$work" \
        --asterisk "$target/asterisk" --rounds "$rounds" --window "$window_s" --scale "${BENCH_SCALE:-1}" ||
        exit 1
}

bench_calls() { lab calls; }
bench_ladder() { lab ladder; }
bench_relay() { lab relay; }
bench_wakeups() { lab wakeups; }
bench_population() { lab population; }
bench_backup() { lab backup; }
