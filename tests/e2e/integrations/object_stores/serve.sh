#!/bin/sh
# Runs SeaweedFS with S3 on port 8333 of one loopback address. Its key is `tandem`, with the secret `tandem-secret`.
#
# Usage: serve.sh INSTALLATION FOLDER ADDRESS
set -eu
weed=$1/bin/weed address=$3
cd "$2"
echo $$ >pid
cat >keys.json <<'KEYS'
{"identities": [{"name": "tandem", "actions": ["Admin", "Read", "Write", "List"],
  "credentials": [{"accessKey": "tandem", "secretKey": "tandem-secret"}]}]}
KEYS
# SeaweedFS also listens on 127.0.0.1, and names Unix sockets after its ports, so each test subnet has its own ports.
port=$((20000 + $(echo "$address" | cut -d. -f3) * 10))
exec "$weed" server -dir=. -ip="$address" -ip.bind="$address" -master.telemetry=false \
    -master.port=$port -master.port.grpc=$((port + 1)) -master.volumeSizeLimitMB=256 \
    -volume.port=$((port + 2)) -volume.port.grpc=$((port + 3)) -volume.max=32 -volume.minFreeSpace=0 \
    -filer.port=$((port + 4)) -filer.port.grpc=$((port + 5)) \
    -s3 -s3.config=keys.json -s3.port.grpc=$((port + 6)) -s3.port.iceberg=0 >log 2>&1
