# Three nodes and a gateway on one machine; see docs/operating/deploying.md.
#
# The cluster is standalone, so any node serves any Redis client. Once it is sharded, a node redirects clients to the
# addresses that the others announce, and these must work both on the host and in the containers. So all containers share
# one network namespace, announce 127.0.0.1, and publish their ports unchanged.
# Other containers use the gateway, at trefoil:6379 and trefoil:18181.
name: trefoil

x-container: &container
  image: trefoil:local
  pull_policy: never
  restart: unless-stopped
  read_only: true
  tmpfs: [/tmp]
  cap_drop: [ALL]
  security_opt: ["no-new-privileges:true"]

x-server: &server
  <<: *container
  network_mode: service:trefoil
  stop_grace_period: 45s
  ulimits:
    nofile: 65536

x-cluster: &cluster
  TREFOIL_SEEDS: 127.0.0.1:7001,127.0.0.1:7002,127.0.0.1:7003
  TREFOIL_SECRET: ${TREFOIL_SECRET:?set it in deploy/docker/.env, as in deploy/.env.example}

x-node: &node
  <<: *cluster
  TREFOIL_ANNOUNCE_HOST: 127.0.0.1
  TREFOIL_REQUIREPASS: ${TREFOIL_REQUIREPASS:?set it in deploy/docker/.env, as in deploy/.env.example}

services:
  # Holds the network namespace, so that each server can be stopped alone.
  trefoil:
    <<: *container
    build:
      context: ../..
      dockerfile: deploy/docker/Dockerfile
    entrypoint: [sleep, infinity]
    init: true
    healthcheck:
      disable: true
    # Loopback only, because there is no TLS.
    ports:
      - 127.0.0.1:6379:6379 # gateway, Redis
      - 127.0.0.1:18181:18181 # gateway, HTTP
      - 127.0.0.1:7001-7003:7001-7003 # nodes, Redis
      - 127.0.0.1:17001-17003:17001-17003 # their second key members, with shards
      - 127.0.0.1:27001-27003:27001-27003 # their third
      - 127.0.0.1:7101-7103:7101-7103 # nodes, HTTP API
      - 127.0.0.1:7201-7203:7201-7203 # nodes, InfluxDB

  gateway:
    <<: *server
    command: [gateway]
    environment: *cluster
    healthcheck:
      test: [CMD, trefoil, health, --gateway]

  node1:
    <<: *server
    volumes: ["node1:/var/lib/trefoil"]
    environment:
      <<: *node
      TREFOIL_ZONE: node1
      TREFOIL_RESP_PORT: 7001
      TREFOIL_API_PORT: 7101
      TREFOIL_LINE_PROTOCOL_PORT: 7201
      TREFOIL_RPC_PORT: 7301
      TREFOIL_SWIM_PORT: 7401

  node2:
    <<: *server
    volumes: ["node2:/var/lib/trefoil"]
    environment:
      <<: *node
      TREFOIL_ZONE: node2
      TREFOIL_RESP_PORT: 7002
      TREFOIL_API_PORT: 7102
      TREFOIL_LINE_PROTOCOL_PORT: 7202
      TREFOIL_RPC_PORT: 7302
      TREFOIL_SWIM_PORT: 7402

  node3:
    <<: *server
    volumes: ["node3:/var/lib/trefoil"]
    environment:
      <<: *node
      TREFOIL_ZONE: node3
      TREFOIL_RESP_PORT: 7003
      TREFOIL_API_PORT: 7103
      TREFOIL_LINE_PROTOCOL_PORT: 7203
      TREFOIL_RPC_PORT: 7303
      TREFOIL_SWIM_PORT: 7403

volumes:
  node1:
  node2:
  node3:
