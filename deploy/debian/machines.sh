# shellcheck shell=bash
# Debian 12 machines for tests: systemd-nspawn containers, each with its own systemd, disk and network. Source this
# file as root, and call `enter_namespaces "$@"` first. The first argument must be the package.
#
# The test's own namespace plays the Internet, with no route to the real one. Machine N has 198.51.100.N and 3fff::N on
# eth0, and 10.0.0.N on the private network eth1. The test has host 254 on both.
export PATH=$PATH:/usr/sbin:/sbin
cache=$(realpath -m "${CARGO_TARGET_DIR:-$(dirname "${BASH_SOURCE[0]}")/../../target}/machine")
declare -A nspawn_pid=() init_pid=()

# Makes the root file system once; delete the folder to get Debian's updates. The machines have no mirror, so it has
# what this package and tandem-g729 depend on, and what Ansible needs.
bootstrap() {
    local preinstalled=systemd-sysv,dbus,iproute2,python3,python3-apt,openssh-server,libbcg729-0
    preinstalled+=,$(dpkg-deb --field "$1" Depends | sed 's/ *([^)]*)//g; s/ *|[^,]*//g; s/ //g')
    [ "$(cat "$cache/packages" 2>/dev/null)" != "$preinstalled" ] || return 0
    rm -rf --one-file-system "$cache"
    mkdir -p "$cache"
    # What debootstrap mounts goes with the namespace.
    timeout -k 10 1500 unshare --mount debootstrap --variant=minbase --include="$preinstalled" bookworm "$cache/root" \
        "${DEBIAN_MIRROR:-http://deb.debian.org/debian}" >"$cache/log" 2>&1 || { tail -20 "$cache/log"; return 1; }
    rm -rf "$cache"/root/var/cache/apt/archives/*.deb "$cache"/root/var/lib/apt/lists/*
    : >"$cache/root/etc/apt/sources.list"
    echo "$preinstalled" >"$cache/packages"
}

# Prints this process's control group in each hierarchy that systemd tracks its processes with.
own_cgroups() {
    local unified legacy
    unified=$(sed -n 's/^0:://p' /proc/self/cgroup)
    legacy=$(sed -n 's/^[0-9]*:name=systemd://p' /proc/self/cgroup)
    if [ -e /sys/fs/cgroup/cgroup.procs ]; then
        echo "/sys/fs/cgroup$unified"
    else
        echo "/sys/fs/cgroup/systemd$legacy"
        [ ! -d /sys/fs/cgroup/unified ] || echo "/sys/fs/cgroup/unified$unified"
    fi
}

clean_up() {
    local cgroup
    for cgroup in $(own_cgroups); do
        [ ! -d "$cgroup/${work##*/}" ] || find "$cgroup/${work##*/}" -depth -type d -delete
    done
    rm -rf --one-file-system "$work"
}

# Runs the calling script again in new namespaces, so that all its processes, mounts and addresses end with it.
# Sets `work` to a temporary folder.
enter_namespaces() {
    if [ $$ != 1 ] || [ -z "${MACHINES_WORK:-}" ]; then
        bootstrap "$1"
        work=$(mktemp -d /var/tmp/tandem-machines-XXXXXX)
        trap clean_up EXIT
        MACHINES_WORK=$work timeout --foreground -s KILL 1500 \
            unshare --mount --net --pid --mount-proc --kill-child "$0" "$@"
        exit
    fi
    work=$MACHINES_WORK
    trap 'exit 130' INT TERM
    mount -t tmpfs tmpfs /run
    ip link set lo up
    add_network public 198.51.100.254/24
    ip address add 3fff::254/64 dev public nodad
    add_network private 10.0.0.254/24
}

add_network() {
    ip link add "$1" type bridge
    ip address add "$2" dev "$1"
    ip link set "$1" up
}

# Copies the root file system of machine N, into $work/nN.
new_machine() {
    local root=$work/n$1
    rm -rf --one-file-system "$root"
    cp -a --reflink=auto "$cache/root" "$root"
    echo "n$1" >"$root/etc/hostname"
    echo "127.0.0.1 localhost" >"$root/etc/hosts"
    rm -f "$root/etc/machine-id" "$root/etc/resolv.conf"
    systemd-id128 new >"$root/etc/machine-id"
    echo "nameserver 198.51.100.254" >"$root/etc/resolv.conf"
    # A system call that the unit forgot ends the node here, so that somebody hears of it.
    mkdir -p "$root/etc/systemd/system/tandem.service.d"
    printf '[Service]\nSystemCallErrorNumber=kill\n' >"$root/etc/systemd/system/tandem.service.d/strict.conf"
}

connect() {
    local name=n$1
    ip netns add "$name"
    ip link add "$name-0" master public up type veth peer name eth0 netns "$name"
    ip link add "$name-1" master private up type veth peer name eth1 netns "$name"
    ip -n "$name" -batch - <<END
link set lo up
link set eth0 up
link set eth1 up
address add 198.51.100.$1/24 dev eth0
address add 3fff::$1/64 dev eth0 nodad
address add 10.0.0.$1/24 dev eth1
route add default via 198.51.100.254
END
}

# Each machine needs a control group of its own, or their systemds would take each other's processes for their own.
run_nspawn() {
    local cgroup
    for cgroup in $(own_cgroups); do
        mkdir -p "$cgroup/${work##*/}/n$1"
        echo 0 >"$cgroup/${work##*/}/n$1/cgroup.procs"
    done
    # The units use bpf and Landlock, which nspawn would filter.
    exec systemd-nspawn --quiet --boot --directory="$work/n$1" --keep-unit --register=no --console=passive \
        --network-namespace-path="/run/netns/n$1" --resolv-conf=off --link-journal=no --capability=CAP_NET_ADMIN,CAP_BPF \
        --system-call-filter='bpf landlock_create_ruleset landlock_add_rule landlock_restrict_self'
}

boot() {
    [ -e "/run/netns/n$1" ] || connect "$1"
    run_nspawn "$1" </dev/null >"$work/n$1.console" 2>&1 &
    nspawn_pid[$1]=$!
    within 120 has_booted "$1" || { cat "$work/n$1.console"; return 1; }
}

has_booted() {
    init_pid[$1]=$(pgrep --parent "${nspawn_pid[$1]}" --exact systemd) &&
        on "$1" systemctl is-active multi-user.target
}

switch_off() {
    kill -TERM "${nspawn_pid[$1]}"
    wait "${nspawn_pid[$1]}" || true
}

# on N COMMAND...: runs a command as root on machine N.
on() {
    nsenter --target "${init_pid[$1]}" --all env -i HOME=/root PATH=/usr/sbin:/usr/bin:/sbin:/bin "${@:2}"
}

# Tries a command once a second until it succeeds.
within() {
    local seconds=$1 end=$((SECONDS + $1))
    shift
    until "$@" >"$work/tried" 2>&1; do
        [ $SECONDS -lt $end ] || { echo "not within $seconds s: $*"; cat "$work/tried"; return 1; }
        sleep 1
    done
}
