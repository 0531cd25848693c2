import { writeFile } from "node:fs/promises";
import {
  addTrustee,
  type Charter,
  changeRules,
  changeThreshold,
  firstRecord,
  LIMITS,
  makeCharter,
  parseNodeId,
  removeTrustee,
  renewCharter,
  RULES_VERSION,
  safeThreshold,
  signingDigest,
  unwrap,
} from "@quorate/core";
import { ChainError, SILENT } from "@quorate/core/ports";
import { openTrusteeKey, recoverSigner } from "@quorate/evm";
import { makeMember } from "@quorate/founding";
import {
  MemoryChain,
  MemoryTallyStore,
  SharedTally,
  SimClock,
  testCluster,
} from "@quorate/testkit";
import { afterEach, beforeEach, describe, expect, it } from "vitest";
import { useScratch } from "../../testing/fixtures.ts";
import { recordingTerminal } from "../../testing/test-terminal.ts";
import type { ClusterAccess } from "../access/cluster-access.ts";
import { upgradeAction } from "../upgrade/upgrade.ts";
import { approveAction, signerOf } from "./approval.ts";
import { drainAction, listTrustees, proposalsAction, proposeAction } from "./charter-actions.ts";
import { replaceAction } from "./replace-trustee.ts";

type Edit = Parameters<typeof proposeAction>[0];

const idOf = (name: string) => unwrap(parseNodeId(name));
const MEMBERS = ["anna", "ben", "cleo", "dora", "emil"].map((name) => makeMember(idOf(name)));
const FRIDA = makeMember(idOf("frida"));
const NOW_SECONDS = 1_700_000_000;
const OPTIONS = { validFor: 7 };
const UNSAFE = { unsafeThreshold: true } as const;
const UNTIL = "it may come into force until 2023-11-21T22:13:20.000Z";
const adding =
  (change: object = {}): Edit =>
  (now, terms) =>
    addTrustee(now, { ...FRIDA.trustee, ...change }, terms);
const without =
  (name: string): Edit =>
  (now, terms) =>
    removeTrustee(now, idOf(name), { ...terms, threshold: safeThreshold(now.trustees.length - 1) });
const ADD_FRIDA = adding();

const at = useScratch("test");
let clock: SimClock;
let store: MemoryTallyStore;
let first: Charter;
/** What was brought to the contract, with the account or key file that paid. */
let sent: string[];
let terminal: ReturnType<typeof recordingTerminal>;

beforeEach(async () => {
  for (const { trustee, files } of [...MEMBERS, FRIDA])
    for (const { path, content } of files)
      if (path === "evm.key") await writeFile(at(trustee.nodeId), content, { mode: 0o600 });
  clock = new SimClock();
  store = new MemoryTallyStore(new SharedTally({ clock }), { clock });
  const { set } = testCluster({ trustees: 1, threshold: 1 });
  first = unwrap(
    makeCharter({ ...set, threshold: 4, trustees: MEMBERS.map(({ trustee }) => trustee) }),
  );
  await store.initCluster(first);
  sent = [];
  terminal = recordingTerminal();
});
afterEach(() => store.stop());

/** The cluster as one trustee's configuration opens it. */
async function as(name: string, over: Partial<ClusterAccess> = {}): Promise<ClusterAccess> {
  const chain = new MemoryChain({ cluster: { set: first, recover: recoverSigner } }, { clock });
  for (const { trustee } of MEMBERS) chain.fund(trustee.evmAddress, 10n ** 18n);
  return {
    store,
    chain,
    config: await store.readConfig(),
    bans: new Map(),
    nowSeconds: NOW_SECONDS,
    openOwnKey: () =>
      openTrusteeKey({ kind: "keyFile", file: at(name) }, { clock, logger: SILENT }),
    send: async (_data, key) => {
      sent.push(typeof key === "string" ? key : key.signer.address);
      const block = { blockNumber: 9n, blockHash: "0x2" } as const;
      return { ...block, hash: "0x1", status: "success", gasUsed: 1n, events: [] };
    },
    ...over,
  };
}

const accountOf = (name: string) => first.byNodeId.get(idOf(name))!.evmAddress;

const proposed = async () =>
  (await store.readProposals()).map(({ charter }) => charter.fingerprint);

async function propose(edit: Edit, by = "anna") {
  const before = await proposed();
  await proposeAction(edit, OPTIONS, recordingTerminal(), await as(by));
  return (await proposed()).find((hash) => !before.includes(hash)) ?? expect.fail("not proposed");
}

const approve = async (
  name: string,
  named: string | string[],
  options: Parameters<typeof approveAction>[1] = {},
  over: Partial<ClusterAccess> = {},
) => approveAction([named].flat(), options, terminal, await as(name, over));

describe("a change of the charter", () => {
  it("is brought to the contract by the fourth of five who signs, and by none before", async () => {
    const hash = await propose(ADD_FRIDA);
    for (const name of ["ben", "cleo"]) {
      await approve(name, hash);
      expect(sent).toEqual([]);
    }
    expect(terminal.stdout()).toMatch(/^changes +\+frida, threshold 4 of 5 → 4 of 6$/m);
    expect(terminal.stdout()).toMatch(/^approved +3 of 4 needed: anna, ben, cleo$/m);
    expect(terminal.stdout()).toMatch(/^missing +dora, emil$/m);
    expect(terminal.stdout()).toContain(UNTIL);
    await approve("dora", hash);
    expect(sent).toEqual([accountOf("dora")]);
    expect(terminal.stdout()).toContain("in force since block 9");
  });

  it("is shown in a dry run and proposed to nobody", async () => {
    await proposeAction(ADD_FRIDA, { ...OPTIONS, dryRun: true }, terminal, await as("anna"));
    expect(terminal.stdout()).toContain("+frida");
    expect(await proposed()).toEqual([]);
  });

  it("that can't be is refused with all that speaks against it", async () => {
    const twice = adding({ evmAddress: accountOf("anna") });
    const refused = proposeAction(twice, { ...OPTIONS, threshold: 9 }, terminal, await as("anna"));
    await expect(refused).rejects.toThrow(/is that of trustee anna already[^]*threshold 9 is more/);
    expect(await proposed()).toEqual([]);
  });

  it.each([
    [2, "2 of 5 is no majority"],
    [3, "3 of 5 is below two thirds"],
    [5, "5 of 5 ends all results"],
  ])("to the unsafe threshold %i needs the flag from every signer", async (threshold, danger) => {
    const offer = async (flag: object) =>
      proposeAction(renewCharter, { ...OPTIONS, threshold, ...flag }, terminal, await as("anna"));
    await expect(offer({})).rejects.toThrow(danger);
    expect(await proposed()).toEqual([]);
    await offer(UNSAFE);
    await expect(approve("ben", await proposed())).rejects.toThrow(danger);
    expect((await store.readProposals())[0]?.signatures.size).toBe(1);
    await approve("ben", await proposed(), UNSAFE);
    expect((await store.readProposals())[0]?.signatures.size).toBe(2);
  });

  it("gets no signature from a key that is no trustee's", async () => {
    const hash = await propose(ADD_FRIDA);
    await approve("frida", hash);
    expect(terminal.stderr()).toContain("not signed");
    expect(terminal.stdout()).toMatch(/^approved +1 of 4 needed: anna$/m);
  });

  it("that gives a trustee another account under the same name says so", async () => {
    const { evmAddress } = FRIDA.trustee;
    const trustees = first.trustees.map((t) => (t.nodeId === "ben" ? { ...t, evmAddress } : t));
    await propose((now, terms) => makeCharter({ ...unwrap(renewCharter(now, terms)), trustees }));
    await proposalsAction(terminal, await as("cleo"));
    expect(terminal.stdout()).toMatch(/^changes +ben gets new keys$/m);
    expect(terminal.stdout()).toContain(`${evmAddress} (before: ${accountOf("ben")})`);
  });

  it("is shown with the keys of who comes before anybody signs it, and signed only after a yes", async () => {
    const impostor = makeMember(idOf("frida")).trustee;
    const hash = await propose(adding(impostor));
    let shown = "";
    const confirm = async (): Promise<boolean> => {
      shown = terminal.stdout();
      return false;
    };
    const approving = approveAction(
      [hash],
      {},
      { ...terminal, confirm, isInteractive: true },
      await as("ben"),
    );
    await expect(approving).rejects.toThrow("nothing is signed");
    expect(shown).toContain(UNTIL);
    expect(shown).toMatch(new RegExp(`^peer of frida +${impostor.peerId}$`, "m"));
    expect(shown).toMatch(new RegExp(`^account of frida +${impostor.evmAddress}$`, "m"));
    expect((await store.readProposals())[0]?.signatures.size).toBe(1);
  });

  it("goes from hand to hand as files where etcd takes no proposal", async () => {
    const fault = () => ({ failBefore: true });
    const alone = { store: new MemoryTallyStore(new SharedTally({ clock }), { clock }, { fault }) };
    const file = (name: string): string => at(`${name}.json`);
    const offer = async (options: object) =>
      proposeAction(
        ADD_FRIDA,
        { ...OPTIONS, yes: true, ...options },
        terminal,
        await as("anna", alone),
      );
    await expect(offer({ yes: undefined })).rejects.toThrow("open ids keep their charter");
    expect(terminal.stderr()).toContain("the open ids can't be listed");
    await expect(offer({})).rejects.toThrow(
      "Use --out FILE to pass it to the other trustees as a file",
    );
    await offer({ out: file("anna") });
    await expect(approve("ben", file("anna"), {}, alone)).rejects.toThrow("give --yes");
    for (const name of ["ben", "cleo"])
      await approve(name, file("anna"), { yes: true, out: file(name) }, alone);
    expect(sent).toEqual([]);
    const signed = [file("ben"), file("cleo")];
    await approve("dora", signed, { yes: true, out: file("dora") }, alone);
    expect(sent).toEqual([accountOf("dora")]);
    await offer({ out: file("rival"), threshold: 5 });
    await expect(approve("emil", [file("rival"), ...signed])).rejects.toThrow("different charters");
    // Where etcd takes it, all find it there.
    await approve("emil", signed, { yes: true });
    expect((await store.readProposals())[0]?.signatures.size).toBe(4);
  });

  it("that lets those pay who did not sign an abort is warned of in capitals", async () => {
    const warningsAt = async (threshold: number, edit: Edit = renewCharter): Promise<string> => {
      const said = recordingTerminal();
      await proposeAction(
        edit,
        { ...OPTIONS, ...UNSAFE, threshold, dryRun: true },
        said,
        await as("anna"),
      );
      return said.stderr();
    };
    expect(await warningsAt(1)).toContain("WARNING: an id that was aborted under charter 1");
    expect(await warningsAt(2)).not.toContain("was aborted");
    const delay = "for a day after this change no new abort becomes final";
    expect(await warningsAt(4)).not.toContain(delay);
    expect(await warningsAt(3)).toContain(delay);
    expect(await warningsAt(4, ADD_FRIDA)).toContain(delay);
    // Who is new knows of no abort, and may sign with them.
    expect(await warningsAt(2, ADD_FRIDA)).toContain("(up to 2 together)");
    expect(await warningsAt(3, ADD_FRIDA)).not.toContain("was aborted");
  });

  it("waits for somebody with money when the last trustee's account has none", async () => {
    const hash = await propose(without("emil"));
    for (const name of ["ben", "cleo"]) await approve(name, hash);
    const chain = new MemoryChain({ cluster: { set: first, recover: recoverSigner } }, { clock });
    await approve("dora", hash, {}, { chain });
    expect(sent).toEqual([]);
    expect(terminal.stderr()).toMatch(/charter 2 is NOT in force.*0x\w{40} has no funds/);
    expect(terminal.stderr()).toContain(`approve ${hash} --pay-with FILE`);
    const poor = new ChainError("RPC_ERROR", "insufficient funds", { retryable: false });
    await expect(approve("dora", hash, {}, { send: () => Promise.reject(poor) })).rejects.toBe(
      poor,
    );
    expect(terminal.stderr()).toContain("the call that puts charter 2 in force has failed");
    await approve("dora", hash, { payWith: "rich.key" });
    expect(sent).toEqual(["rich.key"]);
  });

  it("that the contract refuses is said to have come too late", async () => {
    const hash = await propose(ADD_FRIDA);
    for (const name of ["ben", "cleo"]) await approve(name, hash);
    const send = () =>
      Promise.reject(new ChainError("REVERTED", "WrongPrevious", { retryable: false }));
    const chain = Object.assign((await as("dora")).chain, {
      charterAt: async () => first.fingerprint,
    });
    await expect(approve("dora", hash, {}, { send, chain })).rejects.toThrow(
      "another charter came into force first",
    );
    await proposalsAction(terminal, await as("dora"));
    expect(terminal.stderr()).toMatch(new RegExp(`is not in force yet.* approve ${hash}`));
  });

  it("sends a proposal whose last two approvals come at once, and neither command fails", async () => {
    const hash = await propose(ADD_FRIDA);
    await approve("ben", hash);
    const both = await Promise.all(["cleo", "dora"].map((name) => as(name)));
    await Promise.all(
      both.map((cluster) => {
        // The other's transaction waits in the pool at first.
        let looks = 0;
        const chain = Object.assign(cluster.chain, {
          charterAt: async () => (looks++ < 2 ? null : hash),
          head: async () => ({ number: 9n }),
        });
        const send = (data, key) =>
          sent.length === 0
            ? cluster.send(data, key)
            : Promise.reject(new ChainError("REVERTED", "WrongPrevious", { retryable: false }));
        return approveAction([hash], {}, terminal, { ...cluster, chain, send });
      }),
    );
    expect(sent).toHaveLength(1);
    expect(terminal.stdout()).toContain("in force since block 9");
  });
});

describe("proposals", () => {
  it("tell rivals and expired ones for what they are, and count no forged signature", async () => {
    const hash = await propose(ADD_FRIDA);
    const rival = await propose(without("ben"), "cleo");
    const forger = await signerOf(at("frida"));
    await store.approve(hash, accountOf("ben"), forger.sign(new Uint8Array(32)));
    await proposalsAction(terminal, await as("dora"));
    expect(terminal.stdout()).toContain(hash);
    expect(terminal.stdout()).toContain(rival);
    expect(terminal.stdout()).toMatch(/^approved +1 of 4 needed: anna$/m);
    expect(terminal.stderr()).toContain("2 proposals compete");
    const later = await as("dora", { nowSeconds: NOW_SECONDS + 8 * 86_400 });
    const then = recordingTerminal();
    await proposalsAction(then, later);
    expect(then.stdout().match(/which is over: propose it again/g)).toHaveLength(2);
    await expect(approveAction([hash], {}, then, later)).rejects.toThrow("propose it again");
  });

  it("of one trustee, however many, keep nobody from proposing its removal", async () => {
    const emil = await signerOf(at("emil"));
    const { domain } = (await as("emil")).chain;
    const fill = async (validUntilSeconds: number, isSigned: boolean): Promise<void> => {
      for (let i = (await proposed()).length; i < LIMITS.proposalsMax; i++) {
        const terms = { threshold: 5, validUntilSeconds: validUntilSeconds + i };
        const next = unwrap(changeThreshold(first, terms));
        await store.propose(next);
        const signature = emil.sign(signingDigest(next.fingerprint, domain));
        if (isSigned) await store.approve(next.fingerprint, emil.address, signature);
      }
    };
    const hashes = [await propose(ADD_FRIDA)];
    await fill(NOW_SECONDS + 86_400, false);
    hashes.push(await propose(without("emil"), "ben"));
    expect(await proposed()).toEqual(hashes);
    await fill(NOW_SECONDS + 2 * 86_400, true);
    const oldest = (await proposed())[hashes.length]!;
    hashes.push(oldest, await propose(without("dora"), "cleo"));
    expect(await proposed()).toEqual(hashes);
  });

  it("may come into force for a year at most", async () => {
    const terms = { threshold: 3, validUntilSeconds: NOW_SECONDS + 366 * 86_400 };
    const long = unwrap(changeThreshold(first, terms));
    await store.propose(long);
    const approving = approve("ben", long.fingerprint);
    await expect(approving).rejects.toThrow("which is more than a year from now");
  });

  it("are named by the whole hash", async () => {
    const hash = await propose(ADD_FRIDA);
    await expect(approve("ben", hash.slice(0, 12))).rejects.toMatchObject({ exitCode: 2 });
    await expect(approve("ben", `0x${"1".repeat(64)}`)).rejects.toThrow("no open proposal");
    await expect(approve("ben", first.fingerprint)).rejects.toThrow("came into force already");
  });
});

describe("trustee list", () => {
  it("shows who is there", async () => {
    await listTrustees({ epochs: true }, terminal, await as("anna"));
    expect(terminal.stdout()).toMatch(/^threshold +4 of 5; a change needs 4$/m);
    expect(terminal.stdout()).toMatch(/^anna +offline +0x\w{40} +12D3KooW/m);
    expect(terminal.stderr()).toBe("");
  });
});

describe("open ids", () => {
  const [LONE, TIMED] = [{ deadlineAtMs: null }, { deadlineAtMs: 1 }];
  const OPEN = [
    ["report:2", "COLLECTING", LONE],
    ["tx-1", "COLLECTING", TIMED],
    ["tx-2", "SUBMITTED", TIMED],
    ["paid", "CONFIRMED", TIMED],
    ["aborted", "ABORTED_BYZANTINE", TIMED],
  ];

  /** Makes the store list these ids, in pages. @returns how many pages were read */
  function list(ids = OPEN): () => number {
    let pages = 0;
    store.listOpen = store.listStored = async ({ after, limit }) => {
      const from = limit * Number(after);
      const transactions = ids.slice(from, from + limit).map(([txId, status, fields]) => {
        return { txId, status, record: { ...firstRecord(first, 0), ...fields } };
      });
      pages++;
      return { transactions, next: from + limit < ids.length ? String(Number(after) + 1) : null };
    };
    return () => pages;
  }

  const proposing = async (edit: Edit, options = {}, over = {}) =>
    proposeAction(edit, { ...OPTIONS, ...options }, terminal, await as("anna", over));
  const RISK = /still need 4 of 5 present trustees.*not final for a day/;

  it.each<[string, Edit]>([
    ["adds a trustee", ADD_FRIDA],
    ["removes one", without("emil")],
    ["sets a threshold", (now, terms) => changeThreshold(now, { ...terms, threshold: 3 })],
  ])("are listed, and a script that %s needs --yes", async (_, edit) => {
    list();
    await expect(proposing(edit, UNSAFE)).rejects.toThrow(RISK);
    expect(await proposed()).toEqual([]);
    expect(terminal.stdout()).toContain("open ids: 3, of which attempts of questions: 1");
    expect(terminal.stdout()).toMatch(/^report:2 +1 +more votes, without a deadline$/m);
    expect(terminal.stdout()).toMatch(/^tx-1 +1 +more votes, until its deadline$/m);
    expect(terminal.stdout()).toMatch(/^tx-2 +1 +its result's delivery$/m);
    await proposing(edit, { ...UNSAFE, yes: true });
    expect(await proposed()).toHaveLength(1);
    expect(terminal.stderr()).toMatch(RISK);
  });

  it("need the consent of each trustee that approves", async () => {
    const hash = await propose(ADD_FRIDA);
    const signatures = async () => (await store.readProposals())[0].signatures.size;
    list();
    await expect(approve("ben", hash)).rejects.toThrow(/not final for a day.*give --yes/s);
    terminal = { ...terminal, isInteractive: true, confirm: async () => false };
    await expect(approve("ben", hash)).rejects.toThrow("nothing is signed");
    expect(await signatures()).toBe(1);
    await approve("ben", hash, { yes: true });
    expect(await signatures()).toBe(2);
  });

  it("need no consent in a dry run, or if keys and threshold stay", async () => {
    list();
    await proposing(renewCharter);
    expect(terminal.stdout()).toContain("report:2");
    expect(terminal.stderr()).not.toMatch(RISK);
    await proposing(ADD_FRIDA, { dryRun: true });
    expect(terminal.stderr()).toMatch(RISK);
  });

  it("need no consent if they only wait for their results' delivery", async () => {
    list(OPEN.slice(2));
    await proposing(ADD_FRIDA);
    expect(terminal.stdout()).toContain("tx-2");
    expect(terminal.stderr()).not.toContain("trustee renew");
  });

  it("of the previous charter cause a warning that it ends", async () => {
    list();
    const set = unwrap(renewCharter(first, { validUntilSeconds: 1 }));
    const config = { ...(await store.readConfig()), set };
    await proposing(renewCharter, { dryRun: true }, { config });
    expect(terminal.stderr()).toContain(
      "ends charter 1, which has open ids: 3. Those without a deadline can open again. Those with a deadline or a result may never be recorded",
    );
  });

  it("are not all read in a backlog", async () => {
    const pages = list(Array.from({ length: 5_000 }, (_, i) => [`tx-${i}`, "SUBMITTED", TIMED]));
    await expect(proposing(ADD_FRIDA)).rejects.toThrow(RISK);
    expect(terminal.stdout()).toMatch(/open ids: at least 1000,.*and at least 990 more/s);
    expect(pages()).toBe(2);
  });

  it("if there are none, a change of keys says how to end the old charter at once", async () => {
    await proposing(ADD_FRIDA);
    expect(terminal.stdout()).toContain("no id is open");
    expect(terminal.stderr()).toMatch(/To end charter 1 .* trustee renew/);
  });
});

describe("cluster upgrade", () => {
  const NAMES = MEMBERS.map(({ trustee }) => trustee.nodeId);

  /** No node runs here, so all are left out, and the cluster is given an etcd without submitters. */
  async function upgrade(name: string, request = {}, over = {}) {
    const out = recordingTerminal({ json: true });
    const etcd = { readPresence: async () => [], readSubmitters: async () => [] };
    const config = { ...(await store.readConfig()), dataVersion: 3 };
    const cluster = await as(name, { etcd, config, ...over });
    const code = await upgradeAction({ without: NAMES, ...request }, out, cluster);
    return { code, ...JSON.parse(out.stdout()).rules };
  }

  it("proposes no rules while a process is not ready, or in a dry run", async () => {
    const blocked = { code: 1, outcome: "blocked", from: 1, to: RULES_VERSION };
    expect(await upgrade("anna", { without: NAMES.slice(1) })).toMatchObject(blocked);
    expect(await upgrade("anna", { dryRun: true })).toMatchObject({ code: 0, outcome: "ready" });
    expect(await proposed()).toEqual([]);
  });

  it("proposes the newest rules once, and approves that proposal when it is repeated", async () => {
    for (const name of ["anna", "anna", "ben", "cleo"])
      expect(await upgrade(name, {}, { nowSeconds: NOW_SECONDS + name.length })).toMatchObject({
        outcome: "proposed",
        proposal: { inForce: false, rules: { version: RULES_VERSION } },
      });
    expect(await upgrade("dora")).toMatchObject({ code: 0, proposal: { inForce: true } });
    expect(await proposed()).toHaveLength(1);
  });

  it("approves no proposal that also changes something else", async () => {
    const terms = { validUntilSeconds: NOW_SECONDS + 60, threshold: 3 };
    await store.propose(unwrap(changeRules(first, { version: RULES_VERSION }, terms)));
    expect(await upgrade("anna")).toMatchObject({ proposal: { threshold: 4 } });
  });

  it("changes nothing under the newest rules", async () => {
    const set = unwrap(changeRules(first, { version: RULES_VERSION }, { validUntilSeconds: 1 }));
    const config = { ...(await store.readConfig()), set, dataVersion: 3 };
    expect(await upgrade("anna", {}, { config })).toMatchObject({ code: 0, outcome: "current" });
  });
});

describe("trustee replace", () => {
  const NEW_BEN = { ...FRIDA.trustee, nodeId: idOf("ben") };
  const replace = async (name: string, successor = NEW_BEN) =>
    replaceAction(idOf(name), successor, OPTIONS, terminal, await as("anna"));

  it("swaps the keys in one charter, and names the way to end their day of grace", async () => {
    await replace("ben");
    const [{ charter }] = await store.readProposals();
    expect(charter).toMatchObject({ epoch: 2, threshold: 4 });
    expect(charter.trustees).toEqual(first.trustees.with(1, NEW_BEN));
    expect(terminal.stdout()).toMatch(/^changes +ben gets new keys$/m);
    expect(terminal.stderr()).toContain("trustee renew");

    const cluster = await as("anna");
    const signed = [...cluster.config.signed, { charter, signatures: [] }];
    const config = { ...cluster.config, set: charter, signed };
    await drainAction(idOf("ben"), terminal, { ...cluster, config });
    expect(terminal.stdout()).toContain("nothing needs the former keys of ben any more");
  });

  it("keeps the node when only its EVM key is swapped, and says when to give it the new one", async () => {
    await replace("ben", { ...MEMBERS[1].trustee, evmAddress: NEW_BEN.evmAddress });
    const [{ charter }] = await store.readProposals();
    const cluster = await as("anna");
    const signed = [...cluster.config.signed, { charter, signatures: [] }];
    const config = { ...cluster.config, set: charter, signed };
    await drainAction(idOf("ben"), terminal, { ...cluster, config });
    expect(terminal.stdout()).toContain(
      "former EVM key of ben any more: give its node the new key",
    );
    expect(terminal.stdout()).not.toContain("may be stopped");
  });

  it("warns of a key that the card keeps, before anything is signed", async () => {
    const card = { ...MEMBERS[1].trustee, evmAddress: NEW_BEN.evmAddress };
    const cluster = await as("anna", { openOwnKey: () => expect.fail("no key") });
    const replacing = replaceAction(idOf("ben"), card, OPTIONS, terminal, cluster);
    await expect(replacing).rejects.toThrow("no key");
    expect(terminal.stderr()).toContain("the card keeps the vote key of ben");
  });

  it("refuses a vote key that is banned for ever", async () => {
    const card = { ...MEMBERS[1].trustee, evmAddress: NEW_BEN.evmAddress };
    const bans = new Map([[card.peerId, { grade: "PROOF", reason: "DOUBLE_VOTING" }]]);
    await expect(
      replaceAction(idOf("ben"), card, OPTIONS, terminal, await as("anna", { bans })),
    ).rejects.toThrow("the card's vote key is banned for ever");
    expect(await proposed()).toEqual([]);
  });

  it("refuses a stranger's name, the same keys, and another trustee's keys or name", async () => {
    await expect(replace("frida")).rejects.toThrow("frida is not a trustee");
    await expect(replace("ben", MEMBERS[1].trustee)).rejects.toThrow("has the present keys of ben");
    const twice = { ...MEMBERS[0].trustee, nodeId: idOf("ben") };
    await expect(replace("ben", twice)).rejects.toThrow("the same peer id");
    await expect(replace("cleo")).rejects.toThrow("the same node id");
    expect(await proposed()).toEqual([]);
  });
});

describe("a leaver's guardian", () => {
  const reportsOf = (...names) => names.map((nodeId) => ({ nodeId, guardian: `0x${nodeId}` }));
  const guardOf = (address, guardians, more = {}) => ({
    address,
    guardians,
    reports: reportsOf("anna", "ben", "cleo"),
    formerReports: [],
    ...more,
  });
  const among = (...guards) => ({ readGuards: async () => guards });
  const removeBen = async (over) =>
    proposeAction(without("ben"), OPTIONS, terminal, await as("anna", over));

  it("is named for each guard that lists it, to the proposer and to each approver", async () => {
    const guards = among(
      guardOf("0x1", ["0xanna", "0xben", "0xspare"]),
      guardOf("0x2", ["0xben", "0xcleo"]),
      guardOf("0x3", ["0xanna", "0xcleo"]),
    );
    const expectBoth = () => {
      const said = terminal.stderr();
      expect(said).toContain("set-guardians 0xanna 0xspare NEW_GUARDIAN --guard 0x1 ");
      expect(said).toMatch(/0x2 still trusts ben.*\n.*guardians 0xcleo NEW_GUARDIAN --guard 0x2 /);
      expect(said).not.toContain("guard 0x3");
    };
    await replaceAction(idOf("ben"), FRIDA.trustee, OPTIONS, terminal, await as("anna", guards));
    expectBoth();
    terminal = recordingTerminal();
    await approve("cleo", await proposed(), {}, guards);
    expectBoth();
  });

  it("is not named by a change that keeps all trustees", async () => {
    const cluster = await as("anna", among(guardOf("0x1", ["0xben", "0xspare"])));
    await proposeAction(ADD_FRIDA, OPTIONS, terminal, cluster);
    expect(terminal.stderr()).not.toContain("guardian");
  });

  it("is only a candidate if the leaver is offline, or claims another trustee's guardian", async () => {
    const reports = [...reportsOf("anna"), { nodeId: "ben", guardian: "0xanna" }];
    await removeBen(among(guardOf("0x1", ["0xanna", "0xben"], { reports })));
    expect(terminal.stderr()).toMatch(
      /may still trust ben.* reports 0xben.*\n.*guardians 0xanna NEW/,
    );
  });

  it("does not hold up the change if the node or the guard can't be read", async () => {
    await removeBen({ readGuards: () => Promise.reject(new Error("the node is down")) });
    expect(terminal.stderr()).toMatch(/not checked whether a guard trusts ben.*the node is down/);
    expect(await proposed()).toHaveLength(1);
    await removeBen(among(guardOf("0x1", null)));
    expect(terminal.stderr()).toContain("guard 0x1 may trust ben");
  });

  it("is named again by drain", async () => {
    const left = { reports: reportsOf("anna"), formerReports: reportsOf("ben") };
    const cluster = await as("anna", among(guardOf("0x1", ["0xanna", "0xben"], left)));
    const set = unwrap(without("ben")(first, { validUntilSeconds: NOW_SECONDS }));
    await drainAction(idOf("ben"), terminal, { ...cluster, config: { ...cluster.config, set } });
    expect(terminal.stderr()).toMatch(/0x1 still trusts ben.*\n.*guardians 0xanna NEW_GUARDIAN/);
  });
});

describe("fewer than four trustees", () => {
  const DANGER = "2 of 3 tolerates no faulty trustee";
  const clusterOf = async (size: number, log?: object) => {
    const { config } = await as("anna");
    const trustees = first.trustees.slice(0, size);
    const set = unwrap(makeCharter({ ...first, trustees, threshold: 2 }));
    return as("anna", { config: { ...config, set }, log });
  };
  const dryRun = async (size: number, edit: Edit, log?: object, flag = {}) =>
    proposeAction(
      edit,
      { ...OPTIONS, ...flag, dryRun: true },
      terminal,
      await clusterOf(size, log),
    );

  it("need the flag to be proposed, or to get new keys, but not to renew their charter", async () => {
    await expect(dryRun(4, without("ben"))).rejects.toThrow(DANGER);
    await expect(dryRun(2, ADD_FRIDA)).rejects.toThrow(DANGER);
    const newEvmKey = { ...MEMBERS[1].trustee, evmAddress: FRIDA.trustee.evmAddress };
    for (const keys of [FRIDA.trustee, newEvmKey]) {
      const replacing = replaceAction(idOf("ben"), keys, OPTIONS, terminal, await clusterOf(3));
      await expect(replacing).rejects.toThrow(DANGER);
    }
    expect(await proposed()).toEqual([]);
    await dryRun(3, renewCharter);
    await dryRun(3, (now, terms) => addTrustee(now, FRIDA.trustee, { ...terms, threshold: 3 }));
  });

  it("need the flag from each approver of new keys", async () => {
    first = unwrap(makeCharter({ ...first, trustees: first.trustees.slice(0, 3), threshold: 2 }));
    await store.stop();
    store = new MemoryTallyStore(new SharedTally({ clock }), { clock });
    await store.initCluster(first);
    const options = { ...OPTIONS, ...UNSAFE };
    await replaceAction(idOf("ben"), FRIDA.trustee, options, terminal, await as("anna"));
    await expect(approve("cleo", await proposed())).rejects.toThrow(DANGER);
    expect(sent).toEqual([]);
    await approve("cleo", await proposed(), UNSAFE);
    expect(sent).toEqual([accountOf("cleo")]);
  });

  it("are refused in the trustees' order, unless the cluster is that small already", async () => {
    const log = { state: { head: () => null } };
    await expect(dryRun(4, without("ben"), log)).rejects.toThrow("needs four trustees");
    await dryRun(5, without("ben"), log);
    await dryRun(3, renewCharter, log);
    await dryRun(4, without("ben"), undefined, UNSAFE);
    expect(terminal.stdout().match(/nothing is proposed: a dry run/g)).toHaveLength(3);
  });
});

describe("trustee drain", () => {
  it("says when the node of a trustee that has left may be stopped, and of no other", async () => {
    const cluster = await as("anna");
    const smaller = unwrap(removeTrustee(first, idOf("ben"), { validUntilSeconds: NOW_SECONDS }));
    const signed = [...cluster.config.signed, { charter: smaller, signatures: [] }];
    const config = { ...cluster.config, set: smaller, signed };
    const drain = (name: string) => drainAction(idOf(name), terminal, { ...cluster, config });
    await drain("ben");
    expect(terminal.stdout()).toContain("its node may be stopped");
    await expect(drain("anna")).rejects.toThrow("anna is still a trustee");
    await expect(drain("frida")).rejects.toThrow("never was a trustee");
  });
});
