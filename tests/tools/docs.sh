#!/bin/sh
# Installs Sphinx, which builds the manual's site, in the virtual environment ${CARGO_TARGET_DIR:-target}/docs-python.
# Does nothing if the environment is up to date.
set -eu
root=$(realpath "$(dirname "$0")/../..")
venv=$(realpath -m "${CARGO_TARGET_DIR:-$root/target}/docs-python")
requirements=$root/docs/site/requirements.txt
python=/usr/bin/python3

inputs() {
    echo "$venv"
    readlink -f "$python"
    cat "$requirements"
}

"$root/tests/tools/apt.sh" python3-venv=-

# Checkouts that share a target folder must not install at the same time.
mkdir -p "$(dirname "$venv")"
exec 9>"$venv.lock"
flock 9

if [ -x "$venv/bin/python" ] && inputs | cmp -s - "$venv/installed"; then
    exit 0
fi

echo "install: Sphinx in $venv"
"$python" -m venv --clear "$venv"
# Hides the environment from git, and so from tests/lint/run, if the target folder is not ignored.
echo '*' >"$venv/.gitignore"
"$venv/bin/python" -m pip install --quiet --disable-pip-version-check --no-compile --only-binary :all: -r "$requirements"
# Written last, so that an interrupted installation is repeated.
inputs >"$venv/installed"
