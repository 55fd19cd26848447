#!/bin/sh
# Creates the Python virtual environment of the linters and tests, in ${CARGO_TARGET_DIR:-target}/python.
# Does nothing if the environment is up to date.
set -eu
root=$(realpath "$(dirname "$0")/../..")
venv=$(realpath -m "${CARGO_TARGET_DIR:-$root/target}/python")
python=/usr/bin/python3

# Everything that the environment depends on. That includes its own path, which its scripts have in their shebangs.
inputs() {
    echo "$venv"
    readlink -f "$python"
    cat "$root/tests/lint/requirements.txt" "$root/tests/e2e/requirements.txt"
}

# Checkouts that share a target folder must not install at the same time.
mkdir -p "$(dirname "$venv")"
exec 9>"$venv.lock"
flock 9

if [ -x "$venv/bin/python" ] && inputs | cmp -s - "$venv/installed"; then
    exit 0
fi

# The pjsua2 wheel bundles its libraries, except for libstdc++ and zlib.
"$root/tests/tools/apt.sh" python3-venv=- libstdc++6=- zlib1g=- 9>&-
echo "install: Python environment in $venv"
"$python" -m venv --clear "$venv"
# Hides the environment from git, and so from tests/lint/run, if the target folder is not ignored.
echo '*' >"$venv/.gitignore"
# localstripe has no wheel. It is pure Python, so it needs no compiler.
"$venv/bin/python" -m pip install --quiet --disable-pip-version-check --only-binary :all: --no-binary localstripe \
    -r "$root/tests/lint/requirements.txt" -r "$root/tests/e2e/requirements.txt"
"$venv/bin/python" -c 'import pjsua2'
# Written last, so that an interrupted installation is repeated.
inputs >"$venv/installed"
