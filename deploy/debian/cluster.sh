#!/usr/bin/env bash
# Installs a cluster on three empty machines from a signed apt repository, with certificates from pebble: first with
# `tandem setup`, then with the Ansible role, which also upgrades it during calls. The first step that fails ends it.
# As root: cluster.sh PACKAGE TANDEM-PHONES [setup | ansible]
set -eu -o pipefail
here=$(realpath "$(dirname "$0")")
# shellcheck source=machines.sh
. "$here/machines.sh"
enter_namespaces "$@"
package=$1 phones=$2 parts=${3:-setup ansible}
repository=http://packages.example.net
directory=https://ca.example.net/dir
version=$(dpkg-deb --field "$package" Version)
calls=6
export PHONES_PASSWORD=phones-Secret-1 GNUPGHOME=$work/gnupg DPKG_DEB_COMPRESSOR_TYPE=none

# Runs a step in this shell, where any failing command ends the script and `report` names the step.
step() {
    local began=$SECONDS
    current=$1
    "${@:2}" >"$work/said" 2>&1
    echo "ok      $current ($((SECONDS - began)) s)"
    current=
}

report() {
    [ -n "${current:-}" ] || return 0
    echo "FAILED  $current"
    tail -n 20 "$work/pebble.log"
    tail -n 150 "$work/said"
    for n in "${!init_pid[@]}"; do on "$n" journalctl --no-pager -n 25 -u tandem; done
} >&3 2>&1
exec 3>&1
trap 'set +e; report' EXIT

fails() {
    if "$@"; then echo "this should have failed: $*" && return 1; fi
}

# json EXPRESSION: evaluates Python, with the document on standard input as `it`.
json() {
    python3 -c "import json, sys; it = json.load(sys.stdin); print($1)"
}

serve_dns() {
    local records=("--host-record=packages.example.net,ca.example.net,198.51.100.254")
    for n in 1 2 3; do records+=("--host-record=n$n.example.net,198.51.100.$n,3fff::$n"); done
    dnsmasq --conf-file=/dev/null --pid-file= --no-resolv --no-hosts --local=/#/ "${records[@]}"
}

# The machines trust pebble's HTTPS certificate and its root, as real ones trust Let's Encrypt's.
serve_ca() {
    mkdir "$work/trusted"
    openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -days 2 -subj /CN=ca.example.net \
        -addext subjectAltName=DNS:ca.example.net,IP:127.0.0.1 -addext basicConstraints=critical,CA:FALSE \
        -keyout "$work/ca.key" -out "$work/trusted/directory.crt"
    cat >"$work/pebble.json" <<END
{"pebble": {"listenAddress": ":443", "managementListenAddress": "127.0.0.1:15000", "httpPort": 80, "tlsPort": 443,
  "certificate": "$work/trusted/directory.crt", "privateKey": "$work/ca.key"}}
END
    PEBBLE_VA_NOSLEEP=1 pebble -config "$work/pebble.json" -dnsserver 127.0.0.1:53 >"$work/pebble.log" 2>&1 &
    within 60 curl --noproxy '*' -fsS --cacert "$work/trusted/directory.crt" -o "$work/trusted/root.crt" \
        https://127.0.0.1:15000/roots/0
}

serve_repository() {
    TANDEM_SIGNING_KEY=$("$here/../release/test-key.sh" "$GNUPGHOME")
    export TANDEM_SIGNING_KEY
    "$here/../release/repository.sh" "$work/apt" "$package"
    python3 -m http.server --directory "$work/apt" 80 >/dev/null 2>&1 &
    ssh-keygen -q -t ed25519 -N '' -f "$work/ssh-key"
}

internet() {
    serve_dns
    serve_ca
    serve_repository
}

empty_machines() {
    local n
    for n in "${!nspawn_pid[@]}"; do switch_off "$n"; done
    for n in 1 2 3; do
        new_machine $n
        cat "$work"/trusted/*.crt >>"$work/n$n/etc/ssl/certs/ca-certificates.crt"
        install -D -m 600 "$work/ssh-key.pub" "$work/n$n/root/.ssh/authorized_keys"
        boot $n
    done
}

# The commands of docs/guide/install.md.
install_package() {
    install -m 644 "$work/apt/tandem.gpg" "$work/n$1/etc/apt/keyrings/"
    echo "deb [signed-by=/etc/apt/keyrings/tandem.gpg] $repository stable main" \
        >"$work/n$1/etc/apt/sources.list.d/tandem.list"
    on "$1" apt-get update
    on "$1" apt-get install --yes tandem
}

# answer N ANSWER...: runs `tandem setup` on machine N. Only the CA is not the default.
answer() {
    printf '%s\n' "${@:2}" | on "$1" sh -c "umask 077 && tandem setup --acme --acme-directory $directory" 2>&1 |
        tee "$work/setup-$1"
}

join_token() {
    grep -o 'tandem-join-[0-9a-f-]*' "$work/setup-$1"
}

# The empty answers take the proposals: name, site, addresses for phones, public address and address for the cluster.
set_up_with_answers() {
    for n in 1 2 3; do install_package $n; done
    answer 1 new '' '' n1.example.net '' '' '' ops@example.net
    answer 2 join "$(join_token 1)" '' '' n2.example.net '' '' ''
    answer 3 join "$(join_token 2)" '' '' n3.example.net '' '' ''
    grep -F 'https://n1.example.net:8080/#reset=' "$work/setup-1"
    grep -Fx 'udp = ["198.51.100.2:5060", "[3fff::2]:5060"]' "$work/n2/etc/tandem/tandem.toml"
    grep -Fx 'listen = "10.0.0.2:7400"' "$work/n2/etc/tandem/tandem.toml"
}

is_a_cluster() {
    on 1 tandem cluster status | grep -F 'any one node: yes'
    on 1 tandem doctor
}

has_certificates() {
    local n port
    for n in "$@"; do
        for port in 8080 5061; do
            openssl s_client -brief -connect "198.51.100.$n:$port" -servername "n$n.example.net" -verify_return_error \
                -verify_hostname "n$n.example.net" -CAfile "$work/trusted/root.crt" </dev/null
        done
    done
}

has_private_files() {
    for n in 1 2 3; do
        [ "$(on $n stat -c '%U %a' /etc/tandem/storage.key)" = "tandem 600" ]
        [ "$(on $n stat -c '%U %a' /etc/tandem/tandem.toml)" = "root 644" ]
        [ -z "$(on $n find /var/lib/tandem ! -user tandem)" ]
        on $n journalctl --no-pager >"$work/journal"
        fails grep -E 'tandem-join-|tandem_[0-9a-f]{64}' "$work/journal"
    done
    [ "$(on 1 stat -c '%U %a' /root/.config/tandem/token)" = "root 600" ]
    [ "$(on 1 tandem token list -o json | json '*(one["id"] for one in it["items"] if "until" not in one)')" = admin ]
}

invocations() {
    for n in 1 2 3; do on $n systemctl show -P InvocationID tandem; done
}

runs_again() {
    local before
    before=$(invocations)
    for n in 1 2 3; do on $n tandem setup </dev/null; done
    [ "$(invocations)" = "$before" ]
}

survives_a_reboot() {
    switch_off 3
    boot 3
    within 60 on 1 tandem doctor
}

write_inventory() {
    cat >"$work/inventory.yml" <<END
tandem:
  hosts:
    n1: {ansible_host: 10.0.0.1, tandem_site: east}
    n2: {ansible_host: 10.0.0.2, tandem_site: west}
    n3: {ansible_host: 10.0.0.3, tandem_site: north, tandem_role: witness}
  vars:
    ansible_user: root
    ansible_python_interpreter: /usr/bin/python3
    ansible_ssh_private_key_file: $work/ssh-key
    ansible_ssh_common_args: -F /dev/null -o UserKnownHostsFile=$work/known-hosts -o StrictHostKeyChecking=accept-new
    tandem_repository: $repository
    tandem_repository_key: $work/apt/tandem.gpg
    tandem_dns_name: "{{ inventory_hostname }}.example.net"
    tandem_acme: true
    tandem_acme_directory: $directory
    tandem_email: ops@example.net
END
}

# play VERSION [OPTION...]
play() {
    LC_ALL=C.UTF-8 ANSIBLE_HOME=$work/ansible ANSIBLE_SSH_CONTROL_PATH_DIR=$work ANSIBLE_PIPELINING=1 \
        ansible-playbook -i "$work/inventory.yml" -e "tandem_version=$1" "${@:2}" "$here/../ansible/tandem.yml" \
        </dev/null 2>&1 | tee "$work/played"
}

installs_with_ansible() {
    write_inventory
    play "$version" --verbose
    fails grep -F -e tandem-join- -f "$work/n1/root/.config/tandem/token" "$work/played"
    grep -F 'https://n1.example.net:8080/#reset=' "$work/played"
    on 1 tandem cluster status | grep -E '^n3 +north +witness +up'
}

changes_nothing() {
    play "$version"
    [ "$(grep -c ' changed=0 ' "$work/played")" = 3 ]
}

# The same program, as a later version of the package.
publish_next_version() {
    dpkg-deb --raw-extract "$package" "$work/next"
    sed -i "s/^Version: .*/Version: $version+1/" "$work/next/DEBIAN/control"
    dpkg-deb -Znone --build "$work/next" "$work/next.deb"
    "$here/../release/repository.sh" "$work/apt" "$work/next.deb"
}

refuses_with_a_node_down() {
    on 3 systemctl stop tandem
    fails play "$version+1" --limit n2
    grep -F 'Check that all other nodes are up' "$work/played"
    [ "$(on 2 dpkg-query --show --showformat "\${Version}" tandem)" = "$version" ]
    on 3 systemctl start tandem
}

add_phones() {
    local number
    echo 'tenants: [{name: town, domain: town.example, extensions: ['
    for number in $(seq 1000 $((999 + 2 * calls))); do
        echo "  {number: \"$number\", name: Phone $number, password: $PHONES_PASSWORD},"
    done
    echo ' ]}]'
}

has_calls() {
    [ "$(on 1 tandem calls -o json | json 'len(it["items"])')" = "$1" ]
}

# The calls last until the upgrade closes their input.
upgrades_during_calls() {
    local before talking
    before=$(invocations)
    add_phones | on 1 tandem apply -f -
    mkfifo "$work/hang-up"
    "$phones" calls --local 198.51.100.254:0 --target 198.51.100.1:5060 --target 198.51.100.2:5060 \
        --domain town.example --first 1000 --count $calls --calls $calls --plateau --rtp --hold 1500 --until-eof \
        <"$work/hang-up" >"$work/calls" &
    talking=$!
    exec 4>"$work/hang-up"
    within 30 has_calls $calls
    play "$version+1" 4>&-
    has_calls $calls
    [ "$(grep -A1 "Move the node's calls" "$work/played" | grep -c '^changed')" = 2 ]
    for n in 1 2 3; do
        [ "$(on $n dpkg-query --show --showformat "\${Version}" tandem)" = "$version+1" ]
        fails grep -F "$(on $n systemctl show -P InvocationID tandem)" <<<"$before"
    done
    exec 4>&-
    wait $talking
    cat "$work/calls"
    [ "$(json 'it["ok"], it["failed"], it["rtp"]["silent"]' <"$work/calls")" = "$calls 0 0" ]
    echo "        the longest audio gap was $(json 'it["rtp"]["longest_gap_ms"]["max"]' <"$work/calls") ms" >&3
    [ "$(json 'it["rtp"]["longest_gap_ms"]["max"] < 2000' <"$work/calls")" = True ]
}

lints() {
    (cd "$here/../ansible" && LC_ALL=C.UTF-8 HOME=$work ansible-lint --offline --strict --profile production \
        --project-dir . tandem.yml roles/tandem </dev/null)
}

step "DNS, a CA and a signed apt repository are served" internet
if [[ $parts == *setup* ]]; then
    step "three empty machines boot" empty_machines
    step "apt and the answers to tandem setup make three nodes" set_up_with_answers
    step "they are a cluster, and doctor finds no failure" is_a_cluster
    step "each has a trusted certificate for HTTPS and SIP" has_certificates 1 2 3
    step "the files have the right owners, and no journal has a secret" has_private_files
    step "tandem setup runs again without a restart" runs_again
    step "a node comes back after a reboot" survives_a_reboot
fi
if [[ $parts == *ansible* ]]; then
    step "the role passes ansible-lint" lints
    step "three empty machines boot" empty_machines
    step "the role makes two full nodes and a witness" installs_with_ansible
    step "they are a cluster, and doctor finds no failure" is_a_cluster
    step "the full nodes have trusted certificates" has_certificates 1 2
    step "the files have the right owners, and no journal has a secret" has_private_files
    step "a second run changes nothing" changes_nothing
    step "a later version is published" publish_next_version
    step "the role upgrades no node while another is down" refuses_with_a_node_down
    step "the role upgrades all nodes, and the calls go on" upgrades_during_calls
fi
echo "all steps are done"
