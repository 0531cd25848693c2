import type { NpmProgram } from "./npm.ts";

/** The pinned version of Anvil, the local EVM chain, from Foundry's official npm packages. */
export const ANVIL: NpmProgram = {
  name: "anvil",
  version: "1.7.1",
  builds: {
    "linux-x64": {
      package: "@foundry-rs/anvil-linux-amd64",
      integrity:
        "sha512-+XmShybEaxfCrr0OUUZwYEy2OnYZt5pHH9TzBtLv3+VrK0O/ANuNSVEahqNhKHlgX7GRJ59383ofNhxkRWIYTg==",
    },
    "linux-arm64": {
      package: "@foundry-rs/anvil-linux-arm64",
      integrity:
        "sha512-ykHJmFOGdBR8+9smOKBm9ZZDCCCkLQctiHOAddLvmYx9mPeBDMfq6jP51hKYsO5MG8ClPLSlWe+JpiXPjoXgBQ==",
    },
    "darwin-x64": {
      package: "@foundry-rs/anvil-darwin-amd64",
      integrity:
        "sha512-OgwzwY+FsGrsPyDv4mmbhOwARO8s37YHrm2qaNzgSH4VlKnXgJCrnoT7bpgOhLyBPtxXjBT8L2E3b79deesXRg==",
    },
    "darwin-arm64": {
      package: "@foundry-rs/anvil-darwin-arm64",
      integrity:
        "sha512-JNeu3+A3f/npXLn8SR8EahVcqE7BpO9VQZMcPvSIy27/RNc1GsoEBvSLR99aSvt8sGKWAgNg/EzrtjAPq6mxcA==",
    },
  },
};
