import { generateKeyPairSync } from "node:crypto";
import { copyFile, mkdtemp, readFile, rm, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import {
  type Certificate,
  openAuthority,
  type EtcdCluster,
  startEtcd,
  type Authority,
  waitUntil,
} from "@quorate/devkit";
import type { ServerSecurity } from "@quorate/ports";
import {
  castVotes,
  memoryLogger,
  TallyFixture,
  testClusterId,
  txIdOf,
  valueOf,
} from "@quorate/testkit";
import { Etcd3 } from "etcd3";
import { afterAll, beforeAll, describe, expect, test } from "vitest";
import type { EtcdTallyStore } from "../etcd-tally-store.ts";
import { storeAt } from "../testing/use-etcd.ts";

const CLUSTER = testClusterId("given");
const USER = { name: "quorate", password: "s3cret" };

let directory: string;
let authority: Authority;
let shown: Certificate;
let etcd: EtcdCluster;
let plainUrl: string;
let tlsUrl: string;
let ca: ServerSecurity;

beforeAll(async () => {
  directory = await mkdtemp(join(tmpdir(), "quorate-etcd-given-"));
  authority = await openAuthority(directory);
  shown = { certFile: join(directory, "shown.pem"), keyFile: join(directory, "shown.key") };
  await show("good", ["127.0.0.1"]);
  const tls = { ...shown, clientCaFile: authority.caFile };
  etcd = await startEtcd({ dataDir: join(directory, "etcd"), members: 1, tls });
  plainUrl = etcd.members[0]?.clientUrl ?? "";
  tlsUrl = etcd.members[0]?.tlsUrl ?? "";
  ca = { rootCertificate: await readFile(authority.caFile) };
});
afterAll(async () => {
  await etcd.stop();
  await rm(directory, { recursive: true, force: true });
});

/** Has the member show another certificate from now on. */
async function show(name: string, names: readonly string[], expired = false): Promise<void> {
  const made = await authority.issue(name, { hosts: names, days: expired ? -1 : 1 });
  await copyFile(made.certFile, shown.certFile);
  await copyFile(made.keyFile, shown.keyFile);
}

async function withStore<T>(
  hosts: readonly string[],
  security: ServerSecurity,
  task: (store: EtcdTallyStore) => Promise<T>,
  { logger = memoryLogger(), dialTimeoutMs = 20_000 } = {},
): Promise<T> {
  const store = storeAt(hosts, CLUSTER, { security, dialTimeoutMs }, logger);
  try {
    await store.start();
    return await task(store);
  } finally {
    await store.stop();
  }
}

/** Why a store does not start, with what was logged; no password may be in either. */
async function refusal(host: string, security: ServerSecurity = {}): Promise<Error> {
  const logger = memoryLogger();
  const lines = logger.records;
  const started = withStore([host, host], security, () => Promise.resolve(), {
    logger,
    dialTimeoutMs: 2_000,
  });
  const error = await started.then(
    () => expect.fail("it started"),
    (thrown: unknown) => thrown as Error,
  );
  expect(`${error.message} ${error.stack} ${JSON.stringify(lines)}`).not.toContain(USER.password);
  return error;
}

test.each([
  (url: string) => `${url}/`,
  (url: string) => ` ${url.replace("http", "HTTP")}\n`,
  (url: string) => url.replace("http://", ""),
  (url: string) => url.replace("127.0.0.1", "localhost"),
])("an address is understood in any usual spelling (%#)", async (spelling) => {
  expect(await withStore([spelling(plainUrl)], {}, (store) => store.revision())).toBeGreaterThan(
    0n,
  );
});

test("an address with a password in it is never shown", async () => {
  const error = await refusal("http://quorate:s3cret@127.0.0.1:9");
  expect(error).toMatchObject({ code: "UNAVAILABLE", retryable: true });
  expect(error.message).toContain("no etcd answers at http://127.0.0.1:9, ");
  expect((await refusal("ftp://quorate:s3cret@127.0.0.1")).message).toContain("must be a URL");
});

test("a candidate that begins while etcd is away leads once it is back", async () => {
  const logger = memoryLogger();
  const lines = logger.records;
  const campaign = async (store: EtcdTallyStore): Promise<string> => {
    await etcd.members[0]?.stop();
    const leading = store.campaign("submitter", "me", 5, () => Promise.resolve("led"));
    await waitUntil(async () => lines.some(({ message }) => message.includes("standing again")), {
      timeoutMs: 20_000,
      what: "the candidate to notice",
    });
    await etcd.members[0]?.restart();
    return await leading;
  };
  expect(await withStore([plainUrl], {}, campaign, { logger })).toBe("led");
});

describe("TLS", () => {
  test.each([
    ["by an unknown authority", ["127.0.0.1"], false, {}, "set etcd.caFile"],
    ["for another host", ["elsewhere.example"], false, null, "for another host name"],
    ["that has expired", ["127.0.0.1"], true, null, "its certificate has expired"],
    ["when it wants ours", ["127.0.0.1"], false, null, "see etcd.certFile and etcd.keyFile"],
  ] as const)(
    "a certificate %s is named as such",
    async (_what, names, expired, security, sentence) => {
      await show("other", names, expired);
      const error = await refusal(tlsUrl, security ?? ca);
      await show("good", ["127.0.0.1"]);
      expect(error).toMatchObject({ retryable: false });
      expect(error.message).toContain(sentence);
    },
  );

  test("where only one side speaks it, the error says so", async () => {
    const towardsPlain = await refusal(plainUrl, ca);
    expect(towardsPlain.message).toMatch(/(perhaps|if) it speaks plain text/);
    const towardsTls = await refusal(tlsUrl.replace("https", "http"));
    expect(towardsTls.message).toContain("if it wants TLS, write https://");
  });
});

describe("users", () => {
  let own: ServerSecurity;

  beforeAll(async () => {
    const { certFile, keyFile } = await authority.issue("client", { hosts: [] });
    own = {
      ...ca,
      certificateChain: await readFile(certFile),
      privateKey: await readFile(keyFile),
    };
    const admin = new Etcd3({ hosts: plainUrl });
    const root = await admin.user("root").create("root");
    await root.addRole("root");
    const role = await admin.role("quorate").create();
    await role.grant({ permission: "Readwrite", range: admin.range({ prefix: "/quorate/" }) });
    await (await admin.user(USER.name).create(USER.password)).addRole("quorate");
    await admin.auth.authEnable();
    admin.close();
  });

  test("a user, by settings or in the address, does all of a cluster's work, over a restart of etcd too", async () => {
    const fixture = new TallyFixture(CLUSTER, 4);
    const vote = async (store: EtcdTallyStore, name: string): Promise<void> => {
      const { epochVersion } = await store.readConfig();
      const votes = [fixture.vote(0, txIdOf(name), valueOf(7))];
      await castVotes(store, fixture.charter, epochVersion, { txId: txIdOf(name), votes });
    };
    const address = tlsUrl.replace("//", `//${USER.name}:${USER.password}@`);
    await withStore([address], own, async (store) => {
      await store.initCluster(fixture.charter);
      const seen: string[] = [];
      const stop = new AbortController();
      const watching = store.watch(
        await store.revision(),
        ({ changes }) => {
          for (const change of changes) if (change.kind === "vote") seen.push(change.txId);
        },
        stop,
      );
      await vote(store, "tx-1");
      await etcd.members[0]?.restart();
      // The token of before the restart is worth nothing now.
      await waitUntil(
        () =>
          vote(store, "tx-2").then(
            () => true,
            () => false,
          ),
        {
          timeoutMs: 20_000,
          what: "a vote to be recorded",
        },
      );
      await waitUntil(() => seen.includes("tx-2"), { timeoutMs: 20_000, what: "the watch" });
      await store.campaign("submitter", "me", 5, async () => {}, stop);
      expect(await store.compact((await store.revision()) - 1n)).toBe(true);
      expect((await store.storage()).alarms).toEqual([]);
      stop.abort();
      await watching;
      expect(seen).toEqual(["tx-1", "tx-2"]);
    });
    await withStore([tlsUrl], { ...own, user: USER }, (store) => store.readConfig());
  });

  test.each([
    ["none", undefined, "set etcd.userName"],
    ["a wrong one", { ...USER, password: "wrong" }, "does not know this user with this password"],
  ])(
    "where users are wanted and there is %s, the error says what to set",
    async (_what, user, sentence) => {
      const error = await refusal(plainUrl, user === undefined ? {} : { user });
      expect(error).toMatchObject({ code: "UNAVAILABLE", retryable: false });
      expect(error.message).toContain(sentence);
    },
  );
});

test("a change of users costs no client its place, where tokens are signed", async () => {
  const [publicKeyFile, privateKeyFile] = ["jwt.pub", "jwt.key"].map((name) =>
    join(directory, name),
  );
  const { publicKey, privateKey } = generateKeyPairSync("rsa", {
    modulusLength: 2_048,
    publicKeyEncoding: { type: "spki", format: "pem" },
    privateKeyEncoding: { type: "pkcs1", format: "pem" },
  });
  await writeFile(String(publicKeyFile), publicKey);
  await writeFile(String(privateKeyFile), privateKey);
  const authToken = `jwt,pub-key=${publicKeyFile},priv-key=${privateKeyFile},sign-method=RS256,ttl=10m`;
  const signing = await startEtcd({ dataDir: join(directory, "signing"), members: 1, authToken });
  try {
    const hosts = signing.endpoints;
    const open = new Etcd3({ hosts: String(hosts[0]) });
    await (await open.user("root").create("root")).addRole("root");
    await open.auth.authEnable();
    open.close();
    const admin = new Etcd3({
      hosts: String(hosts[0]),
      auth: { username: "root", password: "root" },
    });
    await withStore(hosts, { user: { name: "root", password: "root" } }, async (store) => {
      await store.revision();
      await admin.user("somebody").create("else");
      expect(await store.revision()).toBeGreaterThan(0n);
    });
    admin.close();
  } finally {
    await signing.stop();
  }
});
