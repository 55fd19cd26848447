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
exec "$weed" server -dir=. -ip="$address" -ip.bind="$address" -master.telemetry=false \
    -master.volumeSizeLimitMB=256 -volume.max=32 -volume.port=8081 -volume.minFreeSpace=0 \
    -s3 -s3.config=keys.json -s3.port.iceberg=0 >log 2>&1
