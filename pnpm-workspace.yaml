packages:
  - packages/*
# Install scripts run only for the packages named here: each of them places a
# binary (Node 24, Anvil) that a newcomer's machine does not have.
onlyBuiltDependencies:
  - node
  - "@foundry-rs/anvil"
ignoredBuiltDependencies:
  - protobufjs
  - esbuild
  - msgpackr-extract
