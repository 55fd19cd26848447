# namespaces PREFIX probe|run WORDS...
# Network namespaces: PREFIX-0 with a bridge and the phones, PREFIX-1 to -3 with a node each, and PREFIX-4, a router as people have
# at home: phones whose addresses begin with 192.168.77 are behind it. They are deleted at the end, also after a signal or a failure.
set -u
export PATH=$PATH:/usr/sbin:/sbin
prefix=$1 order=$2 name_server=
shift 2

cleaned() {
    trap - EXIT INT TERM
    [ -z "$name_server" ] || kill "$name_server" 2>/dev/null
    rm -rf "/etc/netns/$prefix"-[123]
    for n in 0 1 2 3 4 5; do ip netns del "$prefix-$n" 2>/dev/null; done
}
trap cleaned EXIT
trap 'cleaned; exit 130' INT TERM

for n in 0 1 2 3 4 5; do
    ip netns add "$prefix-$n" && ip -n "$prefix-$n" link set lo up || exit 1
done
ip -n "$prefix-0" link add bridge0 type bridge && ip -n "$prefix-0" link set bridge0 up || exit 1
for n in 1 2 3; do
    ip -n "$prefix-0" link add "node$n" type veth peer name eth0 netns "$prefix-$n" || exit 1
    ip -n "$prefix-0" link set "node$n" master bridge0 up || exit 1
    ip -n "$prefix-$n" addr add "10.77.0.$n/24" dev eth0 && ip -n "$prefix-$n" link set eth0 up || exit 1
done
for host in $(seq 100 120); do
    ip -n "$prefix-0" addr add "10.77.0.$host/24" dev bridge0 || exit 1
done

# Its outer ports are drawn by chance, and it lets in only who was spoken to, from there.
ip -n "$prefix-0" link add router type veth peer name eth0 netns "$prefix-4" || exit 1
ip -n "$prefix-0" link set router master bridge0 up || exit 1
ip -n "$prefix-4" addr add 10.77.0.200/24 dev eth0 && ip -n "$prefix-4" link set eth0 up || exit 1
ip -n "$prefix-0" link add home0 type veth peer name home0 netns "$prefix-4" || exit 1
ip -n "$prefix-4" addr add 192.168.77.1/24 dev home0 && ip -n "$prefix-4" link set home0 up || exit 1
ip -n "$prefix-0" link set home0 up || exit 1
for host in $(seq 100 120); do
    ip -n "$prefix-0" addr add "192.168.77.$host/24" dev home0 || exit 1
done
ip -n "$prefix-0" route add default via 192.168.77.1 dev home0 table 77 || exit 1
ip -n "$prefix-0" rule add from 192.168.77.0/24 lookup 77 || exit 1
ip netns exec "$prefix-4" sysctl -qw net.ipv4.ip_forward=1 || exit 1
if ip netns exec "$prefix-4" nft list ruleset >/dev/null 2>&1; then
    ip netns exec "$prefix-4" nft -f - <<'EOF' || exit 1
table ip home {
    chain out { type nat hook postrouting priority srcnat; oifname "eth0" masquerade random; }
    chain through { type filter hook forward priority filter; policy drop; ct state established accept; iifname "home0" accept; }
}
EOF
fi

# PREFIX-5 is a cloud's gateway, which maps 10.88.0.N to 10.77.0.N without state. Phones whose addresses begin with 192.168.78 are
# behind the router, and reach only 10.88.0.N.
ip -n "$prefix-0" link add gateway type veth peer name eth0 netns "$prefix-5" || exit 1
ip -n "$prefix-0" link set gateway master bridge0 up || exit 1
ip -n "$prefix-4" link add wan0 type veth peer name wan0 netns "$prefix-5" || exit 1
ip -n "$prefix-5" addr add 10.77.0.201/24 dev eth0 && ip -n "$prefix-5" link set eth0 up || exit 1
ip -n "$prefix-5" addr add 172.31.0.1/24 dev wan0 && ip -n "$prefix-5" link set wan0 up || exit 1
ip -n "$prefix-4" addr add 172.31.0.2/24 dev wan0 && ip -n "$prefix-4" link set wan0 up || exit 1
ip -n "$prefix-4" route add 10.88.0.0/24 via 172.31.0.1 && ip -n "$prefix-4" addr add 192.168.78.1/24 dev home0 || exit 1
for host in $(seq 100 103); do
    ip -n "$prefix-0" addr add "192.168.78.$host/24" dev home0 || exit 1
done
ip -n "$prefix-0" rule add from 192.168.78.0/24 lookup 77 || exit 1
for n in 1 2 3; do
    ip -n "$prefix-$n" route add 172.31.0.0/24 via 10.77.0.201 && ip -n "$prefix-$n" route add 10.88.0.0/24 via 10.77.0.201 || exit 1
done
ip netns exec "$prefix-5" sysctl -qw net.ipv4.ip_forward=1 net.ipv4.conf.{all,eth0}.{rp_filter,send_redirects}=0 || exit 1
if ip netns exec "$prefix-5" nft list ruleset >/dev/null 2>&1; then
    ip netns exec "$prefix-4" nft -f - <<'EOF' || exit 1
add rule ip home out oifname "wan0" masquerade random
insert rule ip home through ip saddr 192.168.78.0/24 oifname "eth0" drop
EOF
    {
        echo 'table ip cloud { chain one_to_one { type filter hook prerouting priority raw; }; }'
        # A cloud drops packets from an address that it has not yet moved to their sender.
        echo 'add set ip cloud moving { type ipv4_addr; flags timeout; }'
        echo 'add rule ip cloud one_to_one ip saddr @moving drop'
        for n in 1 2 3 61 62 63; do
            echo "add rule ip cloud one_to_one ip daddr 10.88.0.$n ip daddr set 10.77.0.$n"
            echo "add rule ip cloud one_to_one ip saddr 10.77.0.$n ip saddr set 10.88.0.$n"
        done
    } | ip netns exec "$prefix-5" nft -f - || exit 1
fi

if [ "$order" = probe ]; then
    ip netns exec "$prefix-1" nft list ruleset >/dev/null 2>&1 || ip netns exec "$prefix-1" iptables -L >/dev/null 2>&1
    exit
fi
# The nodes' name server gives a name such as 10-77-0-100.example that address, for five seconds.
if command -v dnsmasq >/dev/null; then
    ip -n "$prefix-0" addr add 10.77.0.250/24 dev bridge0 || exit 1
    ip netns exec "$prefix-0" dnsmasq --keep-in-foreground --conf-file=/dev/null --no-resolv --no-hosts --pid-file= \
        --user= --bind-interfaces --listen-address=10.77.0.250 --local=/example/ --local-ttl=5 \
        --synth-domain=example,10.77.0.0/24 &
    name_server=$!
    for n in 1 2 3; do
        mkdir -p "/etc/netns/$prefix-$n" && echo "nameserver 10.77.0.250" >"/etc/netns/$prefix-$n/resolv.conf" || exit 1
    done
fi
ip netns exec "$prefix-0" "$@" --inside "$prefix" &
child=$!
trap 'kill -TERM $child 2>/dev/null; wait $child; cleaned; exit 130' INT TERM
wait "$child"
