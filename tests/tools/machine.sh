#!/bin/sh
# What the Debian package is tried with: machines made by debootstrap and started by systemd-nspawn, Ansible over SSH,
# a name server, and pebble as their CA.
here=$(dirname "$0")
"$here/repository.sh" && "$here/apt.sh" debootstrap=debootstrap debian-archive-keyring=- systemd-container=systemd-nspawn \
    iproute2=ip procps=pgrep ansible-core=ansible-playbook ansible-lint=ansible-lint openssh-client=ssh \
    dnsmasq-base=dnsmasq pebble=pebble openssl=openssl curl=curl ||
    echo "install: going on without"
