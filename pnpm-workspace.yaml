packages:
  - packages/*
  - test/deploy/observability
# No install script runs.
allowBuilds:
  esbuild: false
  protobufjs: false
  secp256k1: false
# Only its prebuilt addon is used: neither its fallback in JavaScript, nor the headers for a build.
overrides:
  secp256k1>elliptic: "-"
  secp256k1>node-addon-api: "-"
# The tools and test libraries of the checkout's root. They are not in package.json, because
# `npm install git+URL` would install them from there: without the lock file, and with all
# their install scripts. npm also refuses `workspace:`.
packageExtensions:
  quorate:
    dependencies:
      "@biomejs/biome": 2.6.13
      "@chainsafe/libp2p-gossipsub": npm:@libp2p/gossipsub@17.2.9
      "@chainsafe/libp2p-noise": npm:@libp2p/noise@17.0.17
      "@chainsafe/libp2p-yamux": npm:@libp2p/yamux@8.0.16
      "@libp2p/crypto": 5.2.2
      "@libp2p/interface": 3.5.0
      "@libp2p/tcp": 11.0.37
      "@multiformats/multiaddr": 13.0.3
      "@noble/hashes": 2.5.1
      "@openzeppelin/contracts": 5.7.0
      "@openzeppelin/merkle-tree": 1.0.8
      "@quorate/api": workspace:*
      "@quorate/bft-mode": workspace:*
      "@quorate/bridge": workspace:*
      "@quorate/cli": workspace:*
      "@quorate/core": workspace:*
      "@quorate/dashboard": workspace:*
      "@quorate/dev": workspace:*
      "@quorate/engine": workspace:*
      "@quorate/etcd-mode": workspace:*
      "@quorate/evm": workspace:*
      "@quorate/founding": workspace:*
      "@quorate/ledger": workspace:*
      "@quorate/legacy": workspace:*
      "@quorate/node": workspace:*
      "@quorate/platform": workspace:*
      "@quorate/testkit": workspace:*
      "@types/node": 26.6.13
      "@types/pg": 8.23.1
      axe-core: 4.14.2
      commander: 15.1.0
      etcd3: 1.1.2
      fast-check: 5.0.1
      it-length-prefixed: 11.0.1
      knip: 6.63.0
      libp2p: 3.6.2
      oxlint: 1.101.0
      oxlint-tsgolint: 7.1.2003
      pg: 8.23.1
      playwright-core: 1.66.1
      rolldown: 1.6.0
      tla-checker: 0.9.0
      typescript: 7.1.2
      viem: 2.58.24
      vitest: 5.1.2
      yaml: 2.9.1
