// A bridge that the commands of 0.4.0 have set up, with that release's contracts, works with today's commands.
// `deploy` and `check` fail for its basic guard, its owner and its finality, unless those are allowed.

import { copyFileSync, mkdirSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { askRpc, freePort, startAnvil } from "@quorate/dev/servers";
import { scratchFile } from "@quorate/testkit";
import { createWalletClient, http, publicActions } from "viem";
import { privateKeyToAccount } from "viem/accounts";
import { expect, onTestFinished, test } from "vitest";
import { buildRelease, CURRENT, commandLine, releaseOf } from "./lib/releases.ts";

/** The guard scales from 18 decimals to 6 as it pays, and has no view that says so. */
const CONTRACTS = `import {ERC20} from "@openzeppelin/contracts/token/ERC20/ERC20.sol";
  import "contracts/examples/TokenVault.sol";
  import "contracts/QuorateGuard.sol";
  contract Dollar is ERC20("Dollar", "USD") {
    uint8 private immutable _decimals;
    constructor(uint8 decimals_) { _decimals = decimals_; _mint(msg.sender, 1e30); }
    function decimals() public view override returns (uint8) { return _decimals; }
  }
  contract Scaling is QuorateGuard {
    IERC20 public immutable token;
    constructor(Settings memory settings, IERC20 token_) QuorateGuard(settings, keccak256("Deposit(address,uint256)")) {
      token = token_;
    }
    function _paymentOf(Quorate.Log calldata log) internal view override returns (Payment memory) {
      return Payment(address(token), address(uint160(uint256(log.topics[1]))), abi.decode(log.data, (uint256)) / 1e12);
    }
    function _pay(Payment memory payment, Quorate.Log calldata) internal override {
      SafeERC20.safeTransfer(token, payment.to, payment.amount);
    }
  }`;

test("a correct bridge file of 0.4.0 and its configurations work unchanged", {
  tags: ["slow"],
  timeout: 900_000,
}, async () => {
  const release = await buildRelease(releaseOf("0.4.0"), console.log);
  const { compileWithKit } = await release.load("bridge/src/chain/testing/compile-kit.ts");
  const { Dollar, TokenVault, Scaling } = compileWithKit(CONTRACTS);
  const folder = scratchFile("bridge");
  mkdirSync(join(folder, "again"), { recursive: true });
  const [old, today] = [release, CURRENT].map((one) => commandLine(one, folder));

  // One chain plays both parts.
  const chain = await startAnvil();
  onTestFinished(() => chain.stop());
  const { rpcUrl, chainId, accounts } = chain;
  const account = privateKeyToAccount(accounts[0].privateKey);
  const wallet = createWalletClient({
    account,
    transport: http(rpcUrl),
    pollingInterval: 50,
  }).extend(publicActions);
  const mined = async (sending) => wallet.waitForTransactionReceipt({ hash: await sending });
  const deploy = async (contract, ...args) =>
    (await mined(wallet.deployContract({ ...contract, args }))).contractAddress;
  const fund = (address) => askRpc(rpcUrl, "anvil_setBalance", [address, "0xde0b6b3a7640000"]);
  const newKey = async (file) => {
    const address = (await old.run("bridge", "key", file)).trim();
    await fund(address);
    return address;
  };
  const [deposited, paid] = [await deploy(Dollar, 18), await deploy(Dollar, 6)];
  const vault = await deploy(TokenVault, deposited);

  await newKey("payer.key");
  await old.run(
    ..."cluster create --trustees 4 --threshold 3 --order trustees --out prod".split(" "),
    ...`--value-bits 256 --deadline-ms 15m --rpc ${rpcUrl}`.split(" "),
  );
  await old.run("cluster", "deploy-contract", "prod", "--pay-with", "payer.key");
  const home = "prod/trustee-1";
  const readJson = (file) => JSON.parse(readFileSync(join(folder, file), "utf8"));
  const save = (file, json) => writeFileSync(join(folder, file), JSON.stringify(json));
  save("Scaling.json", Scaling);
  save("bridge.json", {
    name: "dollars",
    source: {
      chainId,
      address: vault,
      event: "Deposit(address indexed to, uint256 amount)",
      startBlock: 1,
      finality: 1,
    },
    destination: { chainId, finality: 1 },
    guard: {
      owner: accounts[1].address,
      delay: "24h",
      guardians: { anna: await newKey(`${home}/guardian.key`) },
      allowances: [{ asset: paid, capacity: "100 tokens", refill: "24h" }],
    },
    arguments: { token: paid },
  });
  copyFileSync(join(folder, "bridge.json"), join(folder, "again/bridge.json"));
  const endpoints = ["--source-rpc", rpcUrl, "--rpc", rpcUrl];
  const deploying = [
    "--cluster",
    "prod",
    "--artifact",
    "Scaling.json",
    "--pay-with",
    "payer.key",
    ...endpoints,
  ];
  const allowing = ["--allow-mismatch", "guard,guard.owner,source.finality"];
  const example = "a deposit of 1 USD pays 1 USD";
  expect(
    await today.attempt(
      "bridge",
      "deploy",
      "again/bridge.json",
      ...deploying,
      ...allowing,
      "--dry-run",
    ),
  ).toMatchObject({
    code: 0,
    output: expect.stringContaining(`arguments.token: ${example}`),
  });

  const guard = (await old.run("bridge", "deploy", ...deploying)).trim();
  await newKey("relay.key");
  const configuring = [
    ["observer", "--dir", home, "--api-port", String(await freePort()), ...endpoints],
    ["relay", "--api-port", String(await freePort()), ...endpoints],
  ];
  for (const words of configuring) await old.run("bridge", "configure", ...words);
  const files = ["bridge.json", `${home}/observer.json`, "relay.json"];
  const written = files.map(readJson);

  const observer = ["--observer", `${home}/observer.json`];
  expect(await today.attempt("bridge", "check", ...endpoints)).toMatchObject({
    code: 1,
    output: expect.stringMatching(/guard +fail +it is a basic guard/),
  });
  const checked = await today.run(
    "bridge",
    "check",
    "--artifact",
    "Scaling.json",
    ...observer,
    ...allowing,
    ...endpoints,
  );
  expect(checked).toMatch(new RegExp(`arguments.token +ok +${example}`));
  expect(checked).toMatch(/deployment.code +ok/);
  expect((await today.run("bridge", "deploy", ...deploying, ...allowing)).trim()).toBe(guard);

  const doctor = await today.attempt("doctor", "--config", "relay.json", "--json");
  expect(JSON.parse(doctor.stdout).checks).toContainEqual(
    expect.objectContaining({ name: "consumer", level: "ok" }),
  );

  for (const words of configuring) await today.run("bridge", "configure", ...words);
  expect(files.map(readJson)).toEqual(written);
});
