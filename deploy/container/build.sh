#!/usr/bin/env bash
# Builds the OCI image of a Debian package, and prints the path of its archive: build.sh PACKAGE FOLDER [ADDON]
# ADDON is a further package for the image, such as tandem-g729.
# The base is this machine's Debian release, from DEBIAN_MIRROR. No registry is used.
# IMAGE_BASE names a file that keeps the base between runs. Leave it unset for a release, which needs current packages.
set -eu -o pipefail
umask 022
[[ $# = 2 || $# = 3 ]] || { echo "usage: build.sh PACKAGE FOLDER [ADDON]" >&2; exit 2; }
package=$1 packages=("$1" "${@:3}")
mkdir -p "$2"
folder=$(realpath "$2")
work=$(mktemp -d)
builder() { buildah --root "$work/storage" --runroot "$work/run" --storage-driver vfs "$@"; }
# Without root, only buildah can delete the files of other users in its storage.
trap 'builder rmi --all --force >/dev/null || true; rm -rf "$work"' EXIT
context=$work/context
mkdir "$context"
field() { dpkg-deb --field "$package" "$1"; }

# The packages' libraries, and Poppler for faxes. The image leaves out systemd and the tools of the cloud scripts.
base_packages() {
    local each
    for each in "${packages[@]}"; do dpkg-deb --field "$each" Depends; done |
        tr , '\n' | awk '$1 ~ /^lib/ && !seen[$1]++ { printf "%s,", $1 }'
    echo poppler-utils,ca-certificates
}

bootstrap() {
    grep -qx ID=debian /etc/os-release || { echo "image: the package and its image must be built on Debian" >&2; exit 1; }
    local mirror=${DEBIAN_MIRROR:-http://deb.debian.org/debian} suite
    suite=$(sed -n 's/^VERSION_CODENAME=//p' /etc/os-release)
    # shellcheck disable=SC2016 # mmdebstrap gives each hook the new system's folder as $1
    mmdebstrap --variant=essential --format=tar --include="$(base_packages)" \
        --dpkgopt='path-exclude=/usr/share/man/*' --dpkgopt='path-exclude=/usr/share/info/*' \
        --dpkgopt='path-exclude=/usr/share/locale/*' \
        --dpkgopt='path-exclude=/usr/share/doc/*' --dpkgopt='path-include=/usr/share/doc/*/copyright' \
        --customize-hook='echo tandem:x:10001:10001::/data:/usr/sbin/nologin >>"$1/etc/passwd"' \
        --customize-hook='echo tandem:x:10001: >>"$1/etc/group"' \
        --customize-hook='install -d -o 10001 -g 10001 -m 700 "$1/data"' \
        --customize-hook='find "$1/usr" -type f -perm /6000 -exec chmod ug-s {} +' \
        --customize-hook='rm -f "$1/etc/hostname" "$1/etc/resolv.conf"' \
        "$suite" "$work/base.tar" \
        "deb $mirror $suite main" "deb $mirror $suite-updates main" "deb $mirror-security $suite-security main" \
        >"$work/log" 2>&1 || { tail -30 "$work/log" >&2; exit 1; }
    mv "$work/base.tar" "$1"
}

base=${IMAGE_BASE:-$context/debian.tar}
[ -e "$base" ] || bootstrap "$base"
[ -z "${IMAGE_BASE:-}" ] || cp "$base" "$context/debian.tar"

for each in "${packages[@]}"; do dpkg-deb --extract "$each" "$work/package"; done
tar --create --file "$context/tandem.tar" --directory "$work/package" --owner=0 --group=0 --sort=name usr/bin usr/share
read -r _ version commit < <("$work/package/usr/bin/tandem" --version | tr -d '()')
[[ $commit != unknown* ]] || commit=

archive=$folder/tandem_${version}_$(field Architecture).oci.tar
builder build --quiet --pull-never --format oci --file "$(dirname "$0")/Dockerfile" --tag "tandem:$version" \
    --build-arg "VERSION=$version" --build-arg "COMMIT=$commit" "$context" >/dev/null
builder push --quiet "tandem:$version" "oci-archive:$archive:localhost/tandem:$version"
echo "$archive"
