#!/usr/bin/env bash
# Tries the Debian package where it belongs: a Debian 12 with its own kernel and systemd, made by debootstrap and started
# by qemu, with no network but its own loopback. inside.sh has the steps. As root: try.sh PACKAGE
set -eu -o pipefail
package=$(realpath "$1")
cd "$(dirname "$0")"
export PATH=$PATH:/usr/sbin:/sbin
mirror=${DEBIAN_MIRROR:-http://deb.debian.org/debian}
work=$(mktemp -d)
trap 'rm -rf --one-file-system "$work"' EXIT
root=$work/root
say() { echo "package: $*"; }

# The machine has no network: it gets beforehand what the package depends on.
depends=$(dpkg-deb --field "$package" Depends | sed 's/ *([^)]*)//g; s/ *|[^,]*//g; s/ //g')
# What debootstrap mounts goes with the namespace.
began=$SECONDS
timeout -k 10 900 unshare --mount debootstrap --variant=minbase --include="systemd-sysv,udev,iproute2,linux-image-cloud-amd64,$depends" \
    bookworm "$root" "$mirror" >"$work/debootstrap" 2>&1 || { tail -20 "$work/debootstrap"; exit 1; }
install -m 644 "$package" "$root/root/tandem.deb"
install -m 755 inside.sh "$root/root/inside.sh"
cat >"$root/etc/systemd/system/inside.service" <<'END'
[Service]
ExecStart=/root/inside.sh
StandardOutput=file:/dev/ttyS1
StandardError=inherit
END
# A system call that the unit forgot ends the node here, so that somebody hears of it.
mkdir -p "$root/etc/systemd/system/"{multi-user.target.wants,tandem.service.d}
printf '[Service]\nSystemCallErrorNumber=kill\n' >"$root/etc/systemd/system/tandem.service.d/strict.conf"
ln -s ../inside.service "$root/etc/systemd/system/multi-user.target.wants/"
mke2fs -q -t ext4 -d "$root" "$work/disk" 2G
say "the machine's disk is made ($((SECONDS - began)) s)"

# Emulated, because a /dev/kvm that is there need not work; it starts in a quarter of a minute all the same.
timeout -k 10 900 qemu-system-x86_64 -accel tcg,thread=multi -smp 2 -m 2048 -display none -monitor none -nic none -no-reboot \
    -kernel "$root/vmlinuz" -initrd "$root/initrd.img" -append "root=/dev/vda rw console=ttyS0" \
    -drive "file=$work/disk,format=raw,if=virtio,cache=unsafe" \
    -serial "file:$work/console" -serial "file:$work/steps" || say "the machine did not switch itself off"
cat "$work/steps"
if grep -q '^FAILED' "$work/steps" || ! grep -q '^all steps are done' "$work/steps"; then
    say "the console's last lines:"
    tail -30 "$work/console"
    exit 1
fi
