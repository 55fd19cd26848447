#!/bin/sh
# Configs and data directories for compose.yaml: the first node is initialised, the two others join it while it runs.
# Prints the operator's token. Run it as root, with the image's name in TANDEM_IMAGE. CONTAINER_ENGINE can name docker.
set -eu
cd "$(dirname "$0")"
image=${TANDEM_IMAGE:?name the image, such as localhost/tandem:VERSION}
engine=${CONTAINER_ENGINE:-podman}
run() { "$engine" run --rm --network host "$@"; }

[ ! -e data ] || { echo "prepare: $PWD/data is there already; remove it to begin again" >&2; exit 1; }
"$engine" image inspect "$image" >/dev/null
for n in 1 2 3; do
    mkdir -p "data/n$n"
    sed "s/@N@/$n/g" node.toml >"data/n$n/tandem.toml"
done
chown -R 10001:10001 data

TANDEM_TOKEN=$(run -v "$PWD/data/n1:/data" "$image" cluster init --config /data/tandem.toml)
export TANDEM_TOKEN
first=$(run -d -v "$PWD/data/n1:/data" "$image")
trap '"$engine" stop -t 20 "$first" >/dev/null' EXIT
ask() { "$engine" exec -e TANDEM_TOKEN "$first" tandem "$@" --api http://127.0.0.1:8080; }
for _ in $(seq 60); do
    ask cluster status 2>/dev/null | grep -q '^quorum  *yes' && break
    sleep 0.5
done
for n in 2 3; do
    invitation=$(ask cluster invite)
    run -v "$PWD/data/n$n:/data" "$image" cluster join "$invitation" --config /data/tandem.toml >&2
done
echo "$TANDEM_TOKEN"
