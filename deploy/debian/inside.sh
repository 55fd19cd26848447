#!/bin/bash
# What try.sh runs inside the machine: the life of the package, from its installation to its purge. The first step that
# fails ends it.
set -u -o pipefail
export HOME=/root
package=/root/tandem.deb
data=/var/lib/tandem
config=/etc/tandem/tandem.toml
conffile_package=/root/conffile.deb
drop_in=/run/systemd/system/tandem.service.d/test.conf

step() {
    local name=$1 began=$SECONDS
    shift
    if "$@" >/tmp/said 2>&1; then
        echo "ok      $name ($((SECONDS - began)) s)"
    else
        echo "FAILED  $name"
        cat /tmp/said
        journalctl --no-pager -n 60 -u tandem
        exit 1
    fi
}

# Tries a command once a second until it succeeds.
within() {
    local seconds=$1 end=$((SECONDS + $1))
    shift
    until "$@" >/tmp/tried 2>&1; do
        [ $SECONDS -lt $end ] || { echo "not within $seconds s: $*"; cat /tmp/tried; return 1; }
        sleep 1
    done
}

has_quorum() { tandem cluster status | grep -E '^quorum +yes'; }
has_phones() { tandem list extensions --tenant acme | grep -E '^102 '; }
node() { cat /run/tandem/tandem.pid; }
runs_anew() { [ "$(node)" != "$1" ] && has_quorum; }

installs() {
    dpkg -i $package | tee /tmp/hints && ! systemctl is-active tandem && ! systemctl is-enabled tandem &&
        [ "$(stat -c '%U %a' $config)" = 'root 644' ]
}

# The commands that the package prints, so that they are known to work.
hint() { sed -n "s/^  \(.*$1[^(]*\).*/\1/p" /tmp/hints; }
sets_up() {
    eval "$(hint 'tandem setup') --new --yes --address 127.0.0.1" && systemctl is-enabled tandem && has_quorum
}
first_tenant() {
    eval "$(hint 'tandem apply')" && has_phones
}

comes_back() {
    local before
    before=$(node)
    kill -9 "$before" && within 60 runs_anew "$before"
}

upgrades() {
    local before
    before=$(node)
    dpkg -i $package && systemctl is-active tandem && within 60 runs_anew "$before" && has_phones
}

doctor_says() { { tandem doctor || true; } | grep -F "$1"; }
# The encoder turns one request, here of silence, into 20 bytes.
adds_g729() {
    within 30 doctor_says 'only relayed' && dpkg -i /root/tandem-g729.deb && systemctl restart tandem &&
        within 60 doctor_says 'transcoded by tandem-g729' &&
        [ "$(head -c 324 /dev/zero | tandem-g729 | wc -c)" = 20 ] && dpkg -P tandem-g729
}

# The node's address is a loopback address, for which `auto` loads nothing.
forwards_in_the_kernel() {
    sed -i '/^\[rtp\]/a kernel = "on"' $config && { grep -q '^kernel' $config || printf '[rtp]\nkernel = "on"\n' >>$config; } &&
        systemctl restart tandem && within 60 is_in_the_kernel &&
        grep -x 'CapEff:.0*400' "/proc/$(node)/status" && systemctl kill --signal=KILL 'tandem-rtp@*' &&
        sleep 2 && within 60 has_loader && within 60 is_in_the_kernel
}
is_in_the_kernel() { doctor_says 'RTP forwarding' | grep -F 'in the kernel' | grep -vF userspace; }
has_no_loader() { ! has_loader && [ ! -e /run/tandem-rtp.socket ]; }
has_loader() { systemctl list-units --state=running 'tandem-rtp@*' | grep -F tandem-rtp@; }

# The build under test may be one for faults, and says so.
is_quiet() {
    ! journalctl --no-pager -o cat -u tandem | grep -v 'this is a test build' | grep -E 'WARN|Unknown|Failed to|not permitted|denied'
}

holds_an_address() {
    cp /usr/share/doc/tandem/examples/service-address.conf /etc/systemd/system/tandem.service.d/ &&
        printf '[service]\naddresses = ["198.51.100.11"]\ninterface = "eth0"\n' >>/etc/tandem/tandem.toml &&
        systemctl daemon-reload && systemctl restart tandem && within 60 has_address
}
has_address() { ip address show dev eth0 | grep -F 198.51.100.11; }

stops() {
    systemctl stop tandem && [ "$(systemctl show -P Result tandem)" = success ] && ! has_address && within 10 has_no_loader
}

removes() {
    systemctl start tandem && dpkg -r tandem && ! systemctl is-active tandem && [ -d $data/data ]
}

# Adds a drop-in that lasts until `without_drop_in`. The short pause saves time.
with_drop_in() {
    mkdir -p "${drop_in%/*}" && printf '%s\n' '[Service]' RestartSec=100ms "$@" >$drop_in && systemctl daemon-reload
}
without_drop_in() { rm $drop_in && systemctl daemon-reload; }
unit_has() { [ "$(systemctl show -P "$1" tandem)" = "$2" ]; }
has_restarted_often() { [ "$(systemctl show -P NRestarts tandem)" -gt 15 ]; }

keeps_trying() {
    touch /run/broken && with_drop_in 'ExecStartPre=/usr/bin/test ! -e /run/broken' && ! systemctl start tandem &&
        within 60 has_restarted_often && rm /run/broken && within 60 has_quorum &&
        systemctl stop tandem && without_drop_in
}

stays_down_when_removed() {
    with_drop_in ExecStart= 'ExecStart=/bin/sh -c "exit 78"' && ! systemctl start tandem &&
        within 10 unit_has ActiveState failed && unit_has ExecMainStatus 78 && unit_has NRestarts 0 && without_drop_in
}

purges() {
    dpkg -P tandem && [ ! -e $data ] && [ ! -e /etc/tandem ] && [ ! -L /etc/systemd/system/multi-user.target.wants/tandem.service ]
}

# The package as a lower version that has the config as a conffile, with another text than the example's.
make_conffile_package() {
    local root=/root/conffile
    dpkg-deb --raw-extract $package $root && mkdir -p $root/etc/tandem && echo '# Packaged' >$root$config &&
        echo $config >$root/DEBIAN/conffiles && sed -i 's/^Version: .*/&~1/' $root/DEBIAN/control &&
        dpkg-deb -Znone --build $root $conffile_package
}

# Without input, dpkg fails if it has a question.
keeps_the_config() {
    local before
    before=$(stat -c '%i %y %a' $config && cat $config) && dpkg "$@" </dev/null &&
        [ "$(stat -c '%i %y %a' $config && cat $config)" = "$before" ]
}

upgrades_from_a_conffile() {
    make_conffile_package && dpkg -i $conffile_package && echo '# Edited' >>$config && keeps_the_config -i $package &&
        keeps_the_config -i $conffile_package && keeps_the_config -i $package && keeps_the_config -r tandem &&
        keeps_the_config -i $package && purges
}

keeps_an_earlier_config() {
    mkdir /etc/tandem && echo '# Mine' >$config && keeps_the_config -i $package && rm $config && dpkg -i $package &&
        [ ! -e $config ] && purges
}

recommends_the_cloud_tools() {
    [ "$(dpkg-deb --field $package Recommends | grep -owE 'curl|jq|iproute2' | wc -l)" = 3 ]
}

step "dpkg -i installs it, and starts nothing" installs
step "the command that it prints leads to a node with a quorum" sets_up
step "the command after it makes a first tenant" first_tenant
step "killed by SIGKILL, the node comes back" comes_back
step "an upgrade restarts the node, which keeps its state" upgrades
step "with tandem-g729, the restarted node transcodes G.729" adds_g729
step "a loader attaches RTP in the kernel for a node without its rights, and is replaced" forwards_in_the_kernel
step "the node and systemd have nothing to complain of" is_quiet
step "the node puts a service address on its interface" holds_an_address
step "it stops in order, and the address is gone" stops
step "systemd starts it again until the cause of its failure is gone" keeps_trying
step "systemd does not start a removed node again" stays_down_when_removed
step "a removal stops it and keeps its data" removes
step "a purge leaves nothing" purges
step "an upgrade from a conffile, and the way back, keep the config and ask nothing" upgrades_from_a_conffile
step "an installation keeps an earlier config, and an upgrade restores no deleted one" keeps_an_earlier_config
step "the package recommends what the cloud scripts need" recommends_the_cloud_tools
echo "all steps are done"
