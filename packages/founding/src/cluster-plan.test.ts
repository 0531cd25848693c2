import {
  DEFAULT_RULES,
  err,
  hexToBytes,
  makeCard,
  parseCharterFile,
  parseClusterId,
  parseNodeId,
  peerIdOf,
  unwrap,
  verifyCard,
} from "@quorate/core";
import { createCertificateSigner, recorderAddressOf, recoverSigner } from "@quorate/evm";
import { createVoteSigner, verifyEd25519 } from "@quorate/platform/crypto";
import { nodeSchema, submitterSchema } from "@quorate/platform/settings";
import { describe, expect, it } from "vitest";
import { containerAddresses, portsFrom } from "./addresses.ts";
import { type ClusterRequest, planCluster, planJoin } from "./cluster-plan.ts";
import { makeMember } from "./member.ts";
import type { PlannedFile } from "./planned-file.ts";

const VERIFIERS = { verify: verifyEd25519, recover: recoverSigner };

function request(trustees: ClusterRequest["trustees"], threshold: number): ClusterRequest {
  return {
    clusterId: unwrap(parseClusterId("test")),
    trustees,
    threshold,
    rules: { ...DEFAULT_RULES, settleMs: 1_234, deadlineMs: 5_678 },
    servers: {
      etcdHosts: ["http://127.0.0.1:2379"],
      postgresUrl: "postgres://127.0.0.1:5432/postgres",
    },
    chain: { rpcUrls: ["http://127.0.0.1:8545"], chainId: 31_337, finality: 2, pollMs: 250 },
    logLevel: "info",
  };
}

const plan = (trustees: ClusterRequest["trustees"], threshold: number) =>
  unwrap(planCluster(request(trustees, threshold), containerAddresses));
const memberOf = (name: string) => makeMember(unwrap(parseNodeId(name)));
const five = plan(5, 4);

const contentOf = ({ files }: { readonly files: readonly PlannedFile[] }, path: string): string =>
  files.find((file) => file.path === path)?.content.trim() ?? expect.fail(`no file ${path}`);
const nodeIn = (...where: Parameters<typeof contentOf>) =>
  nodeSchema.parse(JSON.parse(contentOf(...where)));

describe("a planned cluster", () => {
  it("says everything that is impossible about N and t at once", () => {
    const refused = planCluster(request(0, 0), containerAddresses);
    expect(refused).toEqual({ ok: false, error: [expect.any(String), expect.any(String)] });
    const tooHigh = planCluster(request(3, 4), containerAddresses);
    expect(tooHigh).toEqual(
      err([expect.stringContaining("threshold 4 is more than the 3 trustees")]),
    );
  });

  it("has a first charter, from which the contract's address in each configuration follows", () => {
    const { charter, signatures } = unwrap(
      parseCharterFile(contentOf(five, "charter.json"), "charter.json"),
    );
    expect(charter.fingerprint).toBe(five.charter.fingerprint);
    const rules = { settleMs: 1_234, deadlineMs: 5_678 };
    expect(charter).toMatchObject({ epoch: 1, threshold: 4, trustees: { length: 5 }, rules });
    expect(signatures).toEqual([]);
    const configs = [
      ...[1, 2, 3, 4, 5].map((id) => nodeIn(five, `trustee-${id}/node.json`)),
      submitterSchema.parse(JSON.parse(contentOf(five, "submitter/submitter.json"))),
    ];
    for (const config of configs) {
      expect(config.charter).toBe(charter.fingerprint);
      expect(config.chain.contractAddress).toBe(recorderAddressOf(charter));
    }
  });

  it("has container configurations that the apps accept, each under its own name", () => {
    expect(nodeIn(five, "trustee-2/node.json").network.announce).toEqual([
      "/dns4/trustee-2/tcp/4001",
    ]);
  });

  it("gives each trustee the keys that the charter names", () => {
    for (const { nodeId, publicKey, evmAddress } of five.charter.trustees) {
      const seed = hexToBytes(contentOf(five, `${nodeId}/node.key`));
      expect(createVoteSigner(seed).publicKey).toEqual(publicKey);
      const privateKey = contentOf(five, `${nodeId}/evm.key`);
      expect(createCertificateSigner({ privateKey }).address).toBe(evmAddress);
    }
  });

  it("made of cards holds no trustee's key, and no token or endpoint for a node", () => {
    const trustees = ["anna", "ben"].map((name) => memberOf(name).trustee);
    const made = plan(trustees, 2);
    expect(made.charter.trustees).toEqual(trustees);
    const paths = made.files.map((file) => file.path);
    expect(paths.filter((path) => path.endsWith(".key"))).toEqual(["submitter/submitter.key"]);
    expect(paths.filter((path) => /^ben.*token/.test(path))).toEqual(["ben/submitter.token"]);
    const ben = JSON.parse(contentOf(made, "ben/node.json"));
    expect(ben.nodeId).toBe("ben");
    expect(ben.chain).not.toHaveProperty("rpcUrls");
  });

  it("keeps every key in a secret file and none anywhere else", () => {
    const keys = five.files.filter((file) => file.path.endsWith(".key"));
    expect(keys).toHaveLength(11);
    for (const key of keys) {
      expect(key.secret).toBe(true);
      const digits = key.content.trim().replace(/^0x/, "");
      expect(digits).toMatch(/^[0-9a-f]{64}$/);
      for (const file of five.files.filter((other) => other !== key))
        expect(file.content).not.toContain(digits);
    }
  });

  it("keeps from others what names a database and endpoints, whose addresses may hold a password", () => {
    const open = plan(2, 2).files.filter((file) => !file.secret);
    expect(open.map((file) => file.path)).toEqual([
      "charter.json",
      "trustee-1/card.json",
      "trustee-2/card.json",
    ]);
  });

  it("never has the charter of another one, whose signatures would count in it", () => {
    const { trustees } = five.charter;
    expect(plan(trustees, 4).charter.fingerprint).not.toBe(five.charter.fingerprint);
  });

  it("never gives one port to two listeners, with a hundred trustees", () => {
    const ports = portsFrom(7_600, 100);
    const all = [ports.submitterApi, ...ports.nodes.flatMap((node) => [node.network, node.api])];
    expect(new Set(all).size).toBe(201);
  });
});

describe("a card", () => {
  const nodeId = unwrap(parseNodeId("anna"));
  const member = makeMember(nodeId);
  const card = (changes: object = {}): string =>
    JSON.stringify({ ...JSON.parse(contentOf(member, "card.json")), ...changes });
  const read = (text: string) => verifyCard(JSON.parse(text), "card.json", VERIFIERS);

  it("reads back as the trustee that made it", () => {
    expect(unwrap(read(card()))).toEqual({ trustee: member.trustee, address: null });
  });

  it("is refused with a name, a key or an account that its keys have not signed", () => {
    const other = makeMember(nodeId).trustee;
    const renamed = read(card({ nodeId: "ben" }));
    expect(renamed).toEqual({ ok: false, error: expect.stringContaining("by its own node key") });
    expect(read(card({ address: "/dns4/thief.example/tcp/4001" })).ok).toBe(false);
    expect(read(card({ evmAddress: other.evmAddress })).ok).toBe(false);
    expect(read(card({ publicKey: Buffer.from(other.publicKey).toString("hex") })).ok).toBe(false);
  });

  it("can't bring in somebody else's account: the account's own key must sign too", () => {
    const node = createVoteSigner(hexToBytes(contentOf(member, "node.key")));
    const thief = createCertificateSigner({ privateKey: contentOf(memberOf("eve"), "evm.key") });
    const victim = makeMember(nodeId).trustee;
    const stolen = makeCard(
      { nodeId, address: null },
      { node, evm: { address: victim.evmAddress, sign: (digest) => thief.sign(digest) } },
    );
    expect(read(JSON.stringify(stolen))).toEqual({
      ok: false,
      error: "card.json is not signed by its own EVM key: ask anna for its card again",
    });
  });
});

describe("a node that is to join", () => {
  const { place } = five;
  const join = () =>
    planJoin({
      nodeId: unwrap(parseNodeId("trustee-5")),
      place,
      addresses: {
        listen: "/ip4/0.0.0.0/tcp/4005",
        reachable: "/dns4/five.example/tcp/4005",
        api: { host: "127.0.0.1", port: 7_705 },
      },
    });

  it("is told which cluster it joins and one address, and of its peers nothing", () => {
    const config = JSON.parse(contentOf(join(), "node.json"));
    expect(nodeSchema.parse(config)).toMatchObject({
      clusterId: "test",
      charter: place.charter,
      nodeId: "trustee-5",
    });
    expect(config.network).toEqual({
      listen: ["/ip4/0.0.0.0/tcp/4005"],
      announce: ["/dns4/five.example/tcp/4005"],
    });
  });

  it("has a key of its own, another one each time", () => {
    const { trustee, files } = join();
    const { publicKey } = createVoteSigner(hexToBytes(contentOf({ files }, "node.key")));
    expect(peerIdOf(publicKey)).toBe(trustee.peerId);
    expect(join().trustee.peerId).not.toBe(trustee.peerId);
  });
});
