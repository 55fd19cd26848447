#!/bin/sh
# Installs the tools of `make release`: those of the package, the repository and the image, and the SBOM's validator in
# the virtual environment ${CARGO_TARGET_DIR:-target}/release-python. Skips those that are up to date.
set -eu
root=$(realpath "$(dirname "$0")/../..")
venv=$(realpath -m "${CARGO_TARGET_DIR:-$root/target}/release-python")
requirements=$root/deploy/release/requirements.txt
python=/usr/bin/python3

inputs() {
    echo "$venv"
    readlink -f "$python"
    cat "$requirements"
}

"$root/tests/tools/deb.sh"
"$root/tests/tools/repository.sh"
"$root/tests/tools/apt.sh" buildah=buildah mmdebstrap=mmdebstrap uidmap=newuidmap debian-archive-keyring=- python3-venv=-

# Checkouts that share a target folder must not install at the same time.
mkdir -p "$(dirname "$venv")"
exec 9>"$venv.lock"
flock 9

if [ -x "$venv/bin/python" ] && inputs | cmp -s - "$venv/installed"; then
    exit 0
fi

echo "install: the CycloneDX validator in $venv"
"$python" -m venv --clear "$venv"
# Hides the environment from git, and so from tests/lint/run, if the target folder is not ignored.
echo '*' >"$venv/.gitignore"
"$venv/bin/python" -m pip install --quiet --disable-pip-version-check --no-compile --only-binary :all: -r "$requirements"
# Written last, so that an interrupted installation is repeated.
inputs >"$venv/installed"
