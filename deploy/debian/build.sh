#!/usr/bin/env bash
# Makes the Debian package of a program that is built already, and prints where it is: build.sh PROGRAM FOLDER
# MANUAL names the output of `make docs`, which the package then includes.
# TANDEM_MAINTAINER is "NAME <ADDRESS>". By default it is the user who builds.
# Tests save time with DPKG_DEB_COMPRESSOR_TYPE=none.
set -eu -o pipefail
umask 022
program=$(realpath "$1")
mkdir -p "$2"
folder=$(realpath "$2")
manual=${MANUAL:+$(realpath "$MANUAL")}
[ -z "$manual" ] || [ -f "$manual/searchindex.js" ] || { echo "package: $manual is not the site; run make docs" >&2; exit 1; }
[ -z "${CARGO_TARGET_DIR:-}" ] || CARGO_TARGET_DIR=$(realpath -m "$CARGO_TARGET_DIR")
cd "$(dirname "$0")"
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
root=$work/debian/tandem
architecture=$(dpkg --print-architecture)
version=$("$program" --version | cut -d' ' -f2)
version=${version/-/\~}

put() { install -D -m "$1" "$2" "$root/$3"; }
put 755 "$program" usr/bin/tandem
strip "$root/usr/bin/tandem"
../../fax/build.sh "$work/fax"
put 755 "$work/fax/tandem-fax" usr/bin/tandem-fax
strip "$root/usr/bin/tandem-fax"
for unit in tandem.service tandem-rtp.socket tandem-rtp@.service; do
    put 644 "../systemd/$unit" "usr/lib/systemd/system/$unit"
    sed -i 's,/usr/local/bin/,/usr/bin/,; 1d' "$root/usr/lib/systemd/system/$unit"
done
put 644 ../systemd/service-address.conf usr/share/doc/tandem/examples/service-address.conf
put 644 ../coturn/turnserver.conf usr/share/doc/tandem/examples/turnserver.conf
for file in nginx.conf haproxy.cfg kamailio.cfg dispatcher.list; do
    put 644 "../proxies/$file" "usr/share/doc/tandem/examples/$file"
done
put 755 ../cloud/aws usr/share/tandem/cloud/aws
put 755 ../cloud/hetzner usr/share/tandem/cloud/hetzner
put 644 tandem.sysusers usr/lib/sysusers.d/tandem.conf
put 644 tandem.sysctl usr/lib/sysctl.d/30-tandem.conf
# Not a conffile, because `tandem setup` rewrites the config (Debian Policy 10.7.3). postinst copies it to /etc/tandem.
put 644 tandem.toml usr/share/tandem/tandem.toml
install -d "$root/etc/tandem"
put 644 first-tenant.yaml usr/share/tandem/first-tenant.yaml
put 644 ../prometheus/alerts.yaml usr/share/doc/tandem/examples/alerts.yaml
put 644 ../grafana/tandem.json usr/share/doc/tandem/examples/grafana-dashboard.json
if [ -n "$manual" ]; then
    cp -RL --no-preserve=mode "$manual" "$root/usr/share/doc/tandem/manual"
fi

completion() { "$program" completion "$1" >"$work/completion" && put 644 "$work/completion" "$2"; }
completion bash usr/share/bash-completion/completions/tandem
completion zsh usr/share/zsh/vendor-completions/_tandem
completion fish usr/share/fish/vendor_completions.d/tandem.fish

{ cat copyright && sed -n '5,$ { s/^$/./; s/^/ /; p }' ../../LICENSE-MIT; } >"$work/copyright"
put 644 "$work/copyright" usr/share/doc/tandem/copyright
python3 -B ../release/licenses.py "$root/usr/share/doc/tandem/licenses"
maintainer=${TANDEM_MAINTAINER:-$(id -un) <$(id -un)@$(uname -n)>}
printf 'tandem (%s) unstable; urgency=medium\n\n  * This release.\n\n -- %s  %s\n' \
    "$version" "$maintainer" "$(date -R -r "$program")" | gzip -9n >"$work/changelog.gz"
put 644 "$work/changelog.gz" usr/share/doc/tandem/changelog.gz

# dpkg-shlibdeps wants to stand in a source package.
mkdir "$root/DEBIAN"
printf 'Source: tandem\n\nPackage: tandem\nArchitecture: any\n' >"$work/debian/control"
libraries=$(cd "$work" && dpkg-shlibdeps -O "$root/usr/bin/tandem" "$root/usr/bin/tandem-fax" | sed -n 's/^shlibs:Depends=//p')

size=$(du -sk "$root" | cut -f1)
(cd "$root" && find usr -type f -print0 | sort -z | xargs -0 md5sum) >"$work/md5sums"
put 644 "$work/md5sums" DEBIAN/md5sums
sed "s/@VERSION@/$version/; s/@ARCHITECTURE@/$architecture/; s/@SIZE@/$size/; s/@LIBRARIES@/$libraries/" control.in |
    MAINTAINER=$maintainer awk '/^Maintainer:/ { $0 = "Maintainer: " ENVIRON["MAINTAINER"] } 1' >"$root/DEBIAN/control"
install -m 755 postinst prerm postrm "$root/DEBIAN/"

package=$folder/tandem_${version}_$architecture.deb
dpkg-deb --root-owner-group -Z"${DPKG_DEB_COMPRESSOR_TYPE:-xz}" --build "$root" "$package" >&2
echo "$package"
