# Puts a trustee's node into the networks of docker-compose.yml, whose etcd and chain no other machine reaches.
# Copy it to compose.override.yml. See docs/operate/other-setups.md#rehearse.

services:
  node:
    networks:
      cluster: { aliases: [frida.example] }
      chain: {}

networks:
  cluster: { external: true, name: "${CLUSTER_PROJECT:-quorate}_default" }
  chain: { external: true, name: "${CLUSTER_PROJECT:-quorate}_inner" }
