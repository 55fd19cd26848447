#!/usr/bin/env bash
# Runs the image with podman as docs/guide/containers.md says, and carries calls and a fax through it.
# It has a network namespace and a container storage of its own. As root: try.sh IMAGE_ARCHIVE TANDEM_PHONES
# If MANUAL is set, the image must have the manual.
set -eu -o pipefail
[ $# = 2 ] || { echo "usage: try.sh IMAGE_ARCHIVE TANDEM_PHONES" >&2; exit 2; }
[ -n "${IN_NAMESPACE:-}" ] || IN_NAMESPACE=1 exec unshare --net --mount "$0" "$@"
export PATH=$PATH:/usr/sbin:/sbin
ip link set lo up
archive=$(realpath "$1") phones=$(realpath "$2") here=$(realpath "$(dirname "$0")")
work=$(mktemp -d)
cp "$here"/{compose.yaml,node.toml,prepare.sh} "$work"
cd "$work"
nodes=(tandem-n1 tandem-n2 tandem-n3)

export CONTAINERS_CONF=$work/containers.conf CONTAINERS_STORAGE_CONF=$work/storage.conf
cat >storage.conf <<END
[storage]
driver = "overlay"
graphroot = "$work/storage"
runroot = "$work/run"
[storage.options.overlay]
# podman would leave its storage mounted, and the folder could not be deleted.
skip_mount_home = "true"
END
# A test machine can lack systemd and cgroup v2, and can forbid higher limits than the test has itself.
TANDEM_LIMIT_NOFILE=$(ulimit -Hn) TANDEM_LIMIT_NICE=$(ulimit -He)
export TANDEM_LIMIT_NOFILE TANDEM_LIMIT_NICE
cat >containers.conf <<END
[containers]
default_ulimits = ["nofile=$TANDEM_LIMIT_NOFILE:$TANDEM_LIMIT_NOFILE", "nproc=16384:16384"]
log_driver = "k8s-file"
[engine]
runtime = "runc"
cgroup_manager = "cgroupfs"
events_logger = "file"
tmp_dir = "$work/libpod"
[network]
network_config_dir = "$work/networks"
END

# Compose talks to podman's Docker API.
export DOCKER_HOST=unix://$work/podman.sock
podman system service --time 0 "$DOCKER_HOST" 2>service.log &
service=$!

is_unused() { ! pgrep --list-full --full "$work/"; }
clean_up() {
    podman rm --all --force --time 0 >/dev/null || true
    kill "$service" || true
    wait "$service" || true
    # Each container's conmon runs `podman container cleanup` in the background, which writes to the storage.
    within 60 is_unused
    rm -rf --one-file-system "$work"
}
trap clean_up EXIT

step() {
    local name=$1 began=$SECONDS node
    shift
    if "$@" >said 2>&1; then
        echo "ok      $name ($((SECONDS - began)) s)"
        return
    fi
    echo "FAILED  $name"
    cat said
    for node in "${nodes[@]}"; do podman logs --names --tail 20 "$node" || true; done
    exit 1
}

within() {
    local end=$((SECONDS + $1))
    shift
    until "$@" >tried 2>&1; do
        [ $SECONDS -lt $end ] || { echo "timed out: $*"; cat tried; return 1; }
        sleep 1
    done
}

tandem() { podman exec --interactive --env TANDEM_TOKEN tandem-n1 tandem "$@"; }
api() {
    local path=$1
    shift
    curl --silent --show-error --fail-with-body --max-time 20 --noproxy '*' \
        --header "Authorization: Bearer $TANDEM_TOKEN" "$@" "http://127.0.0.1:8080$path"
}
# holds FILTER: prints the JSON on standard input, and succeeds if the jq filter is true of it.
holds() { tee /dev/stderr | jq --exit-status --null-input "input | $1"; }

loads() {
    TANDEM_IMAGE=$(podman load --quiet --input "$archive" | sed -n 's/^Loaded image.*: //p') &&
        podman run --rm --network none "$TANDEM_IMAGE" --version | grep -F "tandem ${TANDEM_IMAGE##*:}"
}

has_quorum() { api /v1/cluster | holds .quorum; }
runs_a_node() {
    local shared=(--network host --volume "$work/single:/data")
    mkdir single && sed s/@N@/1/g node.toml >single/tandem.toml && chown -R 10001:10001 single &&
        TANDEM_TOKEN=$(podman run --rm "${shared[@]}" "$TANDEM_IMAGE" cluster init --config /data/tandem.toml) &&
        podman run --detach --name tandem-n1 "${shared[@]}" \
            --read-only --tmpfs /tmp --cap-drop all --security-opt no-new-privileges \
            --ulimit "nofile=$TANDEM_LIMIT_NOFILE" --ulimit nproc=16384 --ulimit "nice=$TANDEM_LIMIT_NICE" \
            --stop-timeout 20 --restart on-failure "$TANDEM_IMAGE" &&
        within 60 has_quorum && podman exec tandem-n1 test -s /etc/ssl/certs/ca-certificates.crt &&
        podman exec tandem-n1 tandem-g729 &&
        podman rm --force tandem-n1
}

all_are_up() { api /v1/cluster | holds '[.nodes[].state] == ["up", "up", "up"] and .quorum'; }
starts() {
    TANDEM_TOKEN=$(./prepare.sh) && docker-compose up --detach && within 60 all_are_up
}

configures() {
    tandem apply -f - <<END
tenants:
  - name: acme
    domain: acme.example
    extensions:
      - {number: "101", password: $PHONES_PASSWORD}
      - {number: "102", password: $PHONES_PASSWORD}
    numbers:
      - {number: "+442075866660", to: {extension: "101"}}
  - name: globex
    domain: globex.example
    extensions:
      - {number: "101", password: $PHONES_PASSWORD}
    flows:
      - {name: fax, start: receive, steps: {receive: {fax: {of: "101"}}}}
    numbers:
      - {number: "+442079460000", to: {flow: fax}}
END
}

# call SECONDS: 101 on the second node calls 102 on the third.
call() {
    "$phones" calls --target 127.0.0.2:5060 --callee-target 127.0.0.3:5060 --domain acme.example --first 101 \
        --count 1 --calls 1 --plateau --rtp --hold "$1"
}

# Each of the two phones sends 50 packets a second.
carries_a_call() { call 3 | holds '.ok == 1 and .rtp.silent == 0 and .rtp.lost == 0 and .rtp.received > 250'; }

has_call() { api /v1/calls | holds ".items[0] | .state == \"answered\" and .node $1"; }
survives_a_kill() {
    call 20 >call.json &
    local caller=$!
    within 20 has_call '== "n2"' && podman kill tandem-n2 && within 15 has_call '!= "n2"' && wait $caller &&
        holds '.ok == 1 and .rtp.received > 1200' <call.json
}

restarts() {
    docker-compose stop n1 n3 && [ "$(podman inspect --format '{{.State.ExitCode}}' tandem-n1 tandem-n3)" = $'0\n0' ] &&
        docker-compose down && docker-compose up --detach && within 60 all_are_up && has_fax
}

has_fax() { api /v1/tenants/globex/messages | holds '.items[0].pages == 2'; }
carries_a_fax() {
    tandem objects put --tenant acme letter /dev/stdin <"$here/../../tests/data/letter.pdf" &&
        api /v1/tenants/acme/appointments/letter --request PUT \
            --json '{"calls": "+442079460000", "to": {"fax": "letter"}, "by": "101"}' &&
        within 120 has_fax
}

serves_the_manual() { api /manual/ | cmp - <(podman exec tandem-n1 cat /usr/share/doc/tandem/manual/index.html); }

export TANDEM_IMAGE='' TANDEM_TOKEN='' PHONES_PASSWORD=a-password-for-the-test
step "podman loads the image, and its tag is the program's version" loads
step "podman runs a single node" runs_a_node
step "prepare.sh and compose.yaml start three nodes" starts
step "the CLI in a container applies a configuration" configures
[ -z "${MANUAL:-}" ] || step "a node serves the manual" serves_the_manual
step "a call has audio in both directions" carries_a_call
step "a fax arrives with both pages" carries_a_fax
step "a call continues when its container is killed" survives_a_kill
step "the nodes stop cleanly, and new containers have their data" restarts
