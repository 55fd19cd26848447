#!/bin/sh
# Installs the tools of tests/openapi/run: iproute2, and openapi-python-client and Schemathesis in the virtual
# environment ${CARGO_TARGET_DIR:-target}/openapi-python. Skips those that are up to date.
set -eu
root=$(realpath "$(dirname "$0")/../..")
venv=$(realpath -m "${CARGO_TARGET_DIR:-$root/target}/openapi-python")
requirements=$root/tests/openapi/requirements.txt
python=/usr/bin/python3

# Everything that the environment depends on. That includes its own path, which its scripts have in their shebangs.
inputs() {
    echo "$venv"
    readlink -f "$python"
    cat "$requirements"
}

"$root/tests/tools/apt.sh" iproute2=ip curl=curl python3-venv=-

# Checkouts that share a target folder must not install at the same time.
mkdir -p "$(dirname "$venv")"
exec 9>"$venv.lock"
flock 9

if [ -x "$venv/bin/python" ] && inputs | cmp -s - "$venv/installed"; then
    exit 0
fi

echo "install: openapi-python-client and Schemathesis in $venv"
"$python" -m venv --clear "$venv"
# Hides the environment from git, and so from tests/lint/run, if the target folder is not ignored.
echo '*' >"$venv/.gitignore"
"$venv/bin/python" -m pip install --quiet --disable-pip-version-check --only-binary :all: -r "$requirements"
# Written last, so that an interrupted installation is repeated.
inputs >"$venv/installed"
