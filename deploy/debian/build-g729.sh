#!/usr/bin/env bash
# Makes the Debian package tandem-g729, and prints where it is: build-g729.sh PACKAGE FOLDER
# PACKAGE is the package tandem, whose version, maintainer and date it takes.
set -eu -o pipefail
umask 022
[ $# = 2 ] || { echo "usage: build-g729.sh PACKAGE FOLDER" >&2; exit 2; }
main=$(realpath "$1")
mkdir -p "$2"
folder=$(realpath "$2")
cd "$(dirname "$0")"
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
root=$work/debian/tandem-g729
doc=usr/share/doc/tandem-g729
field() { dpkg-deb --field "$main" "$1"; }
put() { install -D -m "$1" "$2" "$root/$3"; }

../../crates/g729/build.sh "$work"
put 755 "$work/tandem-g729" usr/bin/tandem-g729
strip "$root/usr/bin/tandem-g729"
put 644 copyright-g729 $doc/copyright
# Whoever passes the package on has to pass its source on too (GPL section 6).
put 644 ../../crates/g729/tandem-g729.c $doc/source/tandem-g729.c
put 755 ../../crates/g729/build.sh $doc/source/build.sh
dpkg-deb --fsys-tarfile "$main" |
    tar --extract --to-stdout ./usr/share/doc/tandem/changelog.gz >"$root/$doc/changelog.gz"

mkdir "$root/DEBIAN"
printf 'Source: tandem\n\nPackage: tandem-g729\nArchitecture: any\n' >"$work/debian/control"
libraries=$(cd "$work" && dpkg-shlibdeps -O "$root/usr/bin/tandem-g729" | sed -n 's/^shlibs:Depends=//p')
(cd "$root" && find usr -type f -print0 | sort -z | xargs -0 md5sum) >"$root/DEBIAN/md5sums"
cat >"$root/DEBIAN/control" <<END
Package: tandem-g729
Source: tandem
Version: $(field Version)
Architecture: $(field Architecture)
Maintainer: $(field Maintainer)
Installed-Size: $(du -sk "$root/usr" | cut -f1)
Depends: $libraries
Enhances: tandem
Section: comm
Priority: optional
Description: G.729 encoder for the Tandem softswitch
 With this program, Tandem plays prompts to a party that has only G.729, and
 transcodes its calls. It links bcg729, which is under the GPL. A node finds
 it at its next start.
END

package=$folder/tandem-g729_$(field Version)_$(field Architecture).deb
dpkg-deb --root-owner-group -Z"${DPKG_DEB_COMPRESSOR_TYPE:-xz}" --build "$root" "$package" >&2
echo "$package"
