#!/bin/sh
# The compiler wrapper of `make build PGO=yes` (decision 0075). With TANDEM_PGO_TRAINING, it instruments the
# crates of the call path. Otherwise it optimises them with the profile TANDEM_PGO_PROFILE, if that exists.
# `deploy/pgo-rustc.sh --packages` lists the packages whose flags differ between the two.
call_path="tandem-actors tandem-cluster tandem-encoding tandem-sip tandem-state tandem-switching tandem-transport"
# The call path depends on none of these, so the training build saves the time to optimise them.
others="tandem tandem-api tandem-billing tandem-import tandem-jobs"

is_among() {
    case " $1 " in *" ${CARGO_PKG_NAME:-none} "*) return 0 ;; esac
    return 1
}

if [ "$1" = --packages ]; then
    echo "$call_path $others"
    exit
elif [ "${CARGO_CRATE_NAME:-}" = build_script_build ]; then
    :
elif [ -z "${TANDEM_PGO_TRAINING:-}" ]; then
    if is_among "$call_path" && [ -s "${TANDEM_PGO_PROFILE:-}" ]; then
        set -- "$@" -C "profile-use=$TANDEM_PGO_PROFILE"
    fi
elif is_among "$call_path"; then
    set -- "$@" -C profile-generate
elif is_among "$others"; then
    set -- "$@" -C opt-level=0
    # Without this flag, the link drops the symbols that identify and write the profile.
    [ "$CARGO_PKG_NAME" != tandem ] || set -- "$@" -C profile-generate
fi
exec "$@"
