# Three nodes on one machine's network, each on a loopback address of its own, as in `tandem demo`: to try the image.
# A provider runs one of these services on each of three machines. See docs/guide/containers.md.
x-node: &node
  image: ${TANDEM_IMAGE:?name the image, such as localhost/tandem:VERSION}
  network_mode: host
  read_only: true
  # For faxes and imports.
  tmpfs: [/tmp]
  cap_drop: [ALL]
  security_opt: ["no-new-privileges:true"]
  ulimits:
    nofile: ${TANDEM_LIMIT_NOFILE:-262144}
    nproc: 16384
    # Lets the RTP threads run at nice -10.
    nice: ${TANDEM_LIMIT_NICE:-30}
  stop_grace_period: 20s
  restart: on-failure
services:
  n1: {<<: *node, container_name: tandem-n1, volumes: ["./data/n1:/data"]}
  n2: {<<: *node, container_name: tandem-n2, volumes: ["./data/n2:/data"]}
  n3: {<<: *node, container_name: tandem-n3, volumes: ["./data/n3:/data"]}
