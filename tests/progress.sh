# shellcheck shell=bash
# Lets `tests/run chaos` continue after an interruption. The results so far are kept for one state of the source and one
# set of seeds. Failures are kept too, so that resuming is no retry.

# A digest of all that a result depends on.
progress_key() {
    {
        env | grep -E '^(SEED|[A-Z]+_SEEDS)=' | sort
        if [ -e .git ]; then
            git ls-files -z --cached --others --exclude-standard --deduplicate
        else
            find . \( -name target -o -name node_modules -o -name dist -o -name chaos-report -o -name demo-data \
                -o -path "./${CARGO_TARGET_DIR#"$PWD"/}" \) -prune -o -type f -print0
        fi | sort -z | xargs -0 sha256sum 2>/dev/null
    } | sha256sum | cut -c 1-16
}

# Takes up the interrupted run in folder `$1` if it has this key, and otherwise begins a new one. The other arguments name
# the variables that hold the results.
progress_open() {
    local key
    progress=$1 progress_variables=("${@:2}" progress_done) progress_done=()
    key=$(progress_key)
    if [ "$(cat "$progress/key" 2>/dev/null)" = "$key" ]; then
        echo "== resuming the interrupted run; delete $progress to begin again"
        # shellcheck source=/dev/null
        [ ! -e "$progress/results" ] || . "$progress/results"
    else
        rm -rf "$progress"
        mkdir -p "$progress"
        echo "$key" >"$progress/key"
    fi
}

progress_has() {
    printf '%s\n' "${progress_done[@]}" | grep -x -F -- "$1" >/dev/null
}

# Notes that stage `$1` has ended, with the results so far.
progress_note() {
    progress_done+=("$1")
    declare -p "${progress_variables[@]}" | sed 's/^declare /declare -g /' >"$progress/results.new"
    mv "$progress/results.new" "$progress/results"
}

# A stage that a resumed run does not repeat. The caller defines `stage`.
once() {
    progress_has "$1" && return
    stage "$@"
    progress_note "$1"
}

# A stage that builds what later ones need, up to stage `$1`. Until that has ended, a resumed run builds again, because
# the files may be gone. It counts such a build only if it fails.
needed_until() {
    progress_has "$1" && return
    progress_has "$2" || { once "${@:2}"; return; }
    local before=$passed
    "${@:3}"
    passed=$before
}

progress_close() {
    rm -rf "$progress"
}
