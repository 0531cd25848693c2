import { strict as assert } from "node:assert";
import { existsSync } from "node:fs";
import { chown, copyFile, cp, rename } from "node:fs/promises";
import { dirname, join } from "node:path";
import { parseInspect } from "./container-state.ts";
import { containersOf, IS_ROOT, type Newcomer, openMachine, twoBlocks, USERS } from "./newcomer.ts";
import { speaksNoise } from "./port-scan.ts";
import { countCommands, recipe, systemdRecipe } from "./recipes.ts";
import { clientOf, recordOnChain, type Scene, type Steps, TRUSTEES, until } from "./scenario.ts";
import { COMMIT, installHost, openHost, REPOSITORY } from "./systemd-host.ts";

/** One fewer than the threshold: their votes and their signatures need one more. */
const THREE = TRUSTEES.slice(0, 3);

/** The recipes of docs/operate/trustee.md for containers, typed in as a sixth trustee of the running stack. */
export const RECIPE_STEPS: Steps = {
  "a trustee joins by the quick start, and its vote decides": async (scene) => {
    const [prepare, start] = twoBlocks("Quick start");
    const machine = await openMachine(scene, "first");
    const { clusterDirectory, stack } = scene;
    const other = join(machine.directory, "other.json");
    await copyFile(join(clusterDirectory, "trustee-1", "node.json"), other);
    if (IS_ROOT) await chown(other, USERS.first, USERS.first);
    await machine.type(prepare);
    const operator = recipe("Rehearse").flat().join("\n");
    await stack.type(operator, dirname(clusterDirectory));
    await cp(join(clusterDirectory, "frida"), join(machine.directory, "received"), {
      recursive: true,
    });
    // The page has this step in words.
    await machine.type(["install -m 600 received/etcd* node/"]);
    // She starts before she is admitted, as the page allows.
    const waits = start.findIndex((line) => line.includes("# repeat until"));
    await machine.type(start.slice(0, waits));
    await admit(scene, machine);
    await voteByThree(scene, "tx-1");
    await machine.type(start.slice(waits));
    assert.equal((await recordOnChain(scene, "tx-1")).value, 42n);
    await speaksNoise({ host: "127.0.0.1", port: machine.ports.gossip });
    const { readOnlyRoot, capabilitiesDropped, hasInit } = await containerOf(scene);
    assert.deepEqual([readOnlyRoot, capabilitiesDropped, hasInit], [true, ["ALL"], true]);
    return `${countCommands([...prepare, ...start])} commands; tx-1 is on the chain`;
  },
  "its container is exchanged while an id waits for its vote": async (scene) => {
    const machine = await openMachine(scene, "first");
    const before = await containerOf(scene);
    await voteByThree(scene, "upgraded");
    await machine.type(recipe("Upgrade").flat());
    assert.notEqual((await containerOf(scene)).id, before.id, "it is another container");
    return await decides(scene, machine, "upgraded");
  },
};

/** The other recipes. They take too long for `npm run test:all`, so `--all-recipes` asks for them. */
export const MORE_RECIPE_STEPS: Steps = {
  "it moves to another directory and user, with its journals": async (scene) => {
    const [pack, unpack] = twoBlocks("Move");
    const [old, next] = [await openMachine(scene, "first"), await openMachine(scene, "second")];
    await next.type(twoBlocks("Quick start")[0].slice(0, 4));
    await old.type(pack);
    assert(!existsSync(join(old.directory, "node")), "the old machine keeps no node");
    await rename(join(old.directory, "node.tgz"), join(next.directory, "node.tgz"));
    await next.type(unpack);
    await voteByThree(scene, "moved");
    return await decides(scene, next, "moved");
  },
  "a key of another user ends the node with the remedy": async (scene) => {
    if (!IS_ROOT) return "not tried: only root can give a file away";
    const machine = await openMachine(scene, "second");
    const key = join(machine.directory, "node", "node.key");
    await chown(key, USERS.first, USERS.first);
    const { code, stdout, stderr } = await machine.attempt("docker compose run --rm node node");
    await chown(key, USERS.second, USERS.second);
    const said = `${stdout}${stderr}`;
    assert.equal(code, 1, said);
    assert.match(said, new RegExp(`node.key can't be read .*chown ${USERS.second} `));
    return "it names the file and the user";
  },
  "it runs by the line for docker run": async (scene) => {
    const [start, stop] = twoBlocks("Without compose");
    const machine = await openMachine(scene, "second");
    await machine.type(["docker compose down", ...start]);
    await speaksNoise({ host: "127.0.0.1", port: machine.ports.gossip });
    await voteByThree(scene, "plain");
    const decided = await decides(scene, machine, "plain");
    await machine.type(stop);
    return decided;
  },
  "it replaces its keys": async (scene) => {
    const machine = await openMachine(scene, "second");
    await machine.type(["docker compose up -d"]);
    await machine.type(recipe("Replace the keys").flat());
    await admit(scene, machine, "replace frida");
    await machine.type(["docker compose exec node quorate healthcheck --ready # repeat until"]);
    await voteByThree(scene, "new-keys");
    return await decides(scene, machine, "new-keys");
  },
};

const UNIT = "quorate-node@frida";
const PROCESS = `/proc/$(systemctl show -P MainPID ${UNIT})`;
const STATE = `systemctl show -P ActiveState ${UNIT}; systemctl show -P UnitFileState ${UNIT}`;

/** The recipes for systemd, after those for containers. Each ends when the node is ready. */
export const SYSTEMD_STEPS: Steps = {
  "systemd: Quorate is installed from a clone": async (scene) => {
    await installHost(scene);
    return `${countCommands(systemdRecipe("Install"))} commands`;
  },
  "systemd: a trustee joins, and its node runs in the unit's sandbox": async (scene) => {
    await leaveContainer(scene);
    const host = openHost(scene, "old");
    await host.boot();
    await host.put(join(scene.clusterDirectory, "trustee-1", "node.json"), "other.json");
    await host.put(join(scene.clusterDirectory, "frida"), "received");
    await typeAround(host, "Join", () => admit(scene, host));
    // In a container, systemd silently omits a sandbox that it can't make.
    assert.match(await host.ask(`cat ${PROCESS}/mounts`), /^\S+ \S+\/frida\/node.key \S+ ro,/m);
    assert.equal(await host.ask(`stat -c %U ${PROCESS}`), "quorate");
    return await unitDecides(scene, host, "unit-joined");
  },
  "systemd: an upgrade runs the new program under the new unit": async (scene) => {
    const host = openHost(scene, "old");
    await host.ask(`set -e; cd ${REPOSITORY}
      echo 'process.title = "upgraded";' >> packages/node/src/main.ts
      sed -i 's/^LimitNOFILE=.*/LimitNOFILE=4321/' deploy/systemd/quorate-node@.service
      ${COMMIT}`);
    await host.type(systemdRecipe("Upgrade"));
    assert.equal(await host.ask(`cat ${PROCESS}/comm`), "upgraded");
    assert.match(await host.ask(`cat ${PROCESS}/limits`), /open files +4321 /);
    return await unitDecides(scene, host, "unit-upgraded");
  },
  "systemd: it moves to another machine": async (scene) => {
    const [old, next] = [openHost(scene, "old"), openHost(scene, "new")];
    const lines = systemdRecipe("Move");
    const there = lines.indexOf("# On the new machine:");
    await old.type(lines.slice(0, there));
    assert.equal(await old.ask(`${STATE}; ls /var/lib/quorate`), "inactive\ndisabled");
    const archive = join(dirname(scene.clusterDirectory), "frida.tgz");
    await old.get("frida.tgz", archive);
    await old.remove();
    await next.boot();
    await next.put(archive, "frida.tgz");
    await next.type(lines.slice(there));
    return await unitDecides(scene, next, "unit-moved");
  },
  "systemd: it replaces its keys, and leaves": async (scene) => {
    const host = openHost(scene, "new");
    const before = await host.readCard();
    await typeAround(host, "Replace the keys", () => admit(scene, host, "replace frida"));
    assert.notEqual(JSON.parse(await host.readCard()).publicKey, JSON.parse(before).publicKey);
    const decided = await unitDecides(scene, host, "unit-new-keys");
    await typeAround(host, "Leave", () => approve(scene, { isTrustee: false }));
    assert.equal(await host.ask(STATE), "inactive\ndisabled");
    return decided;
  },
};

type Host = ReturnType<typeof openHost>;

/** Types a recipe for systemd. The others act before the line that waits for them. */
async function typeAround(host: Host, name: string, others: () => Promise<void>): Promise<void> {
  const lines = systemdRecipe(name);
  const waits = lines.findIndex((line) => line.includes("# repeat until the others"));
  await host.type(lines.slice(0, waits));
  await others();
  await host.type(lines.slice(waits));
}

async function unitDecides(scene: Scene, host: Host, txId: string): Promise<string> {
  assert.equal(await host.ask(STATE), "active\nenabled");
  await voteByThree(scene, txId);
  return await decides(scene, host, txId);
}

async function leaveContainer(scene: Scene): Promise<void> {
  const [propose, drain] = twoBlocks("Leave");
  const machine = await openMachine(scene, "second");
  await machine.type(propose);
  await approve(scene, { isTrustee: false });
  await machine.type(drain);
  assert.deepEqual(await containersOf(scene.engine, scene.project), []);
}

async function containerOf({ engine, project }: Scene) {
  const ids = await containersOf(engine, project);
  const [only, ...more] = parseInspect(await engine.docker(["inspect", ...ids]));
  assert(only !== undefined && more.length === 0, "the newcomer has one container");
  return only;
}

/** A trustee proposes the card on this machine, and three more approve. */
async function admit(scene: Scene, newcomer: Newcomer, change = "add"): Promise<void> {
  const card = await newcomer.readCard();
  const propose = `cat > /tmp/card.json && quorate trustee ${change} /tmp/card.json`;
  await scene.stack.mustExec("trustee-4", ["sh", "-c", propose], card);
  await approve(scene, { isTrustee: true });
}

/** Three approve the open proposal. Waits until every node of the stack follows it. */
async function approve(scene: Scene, { isTrustee }: { readonly isTrustee: boolean }) {
  const quorate = (name: string, ...words: string[]) =>
    scene.stack.mustExec(name, ["quorate", ...words, "--json"]);
  const { proposals } = JSON.parse(await quorate("trustee-1", "proposals"));
  const { fingerprint, epoch } = proposals.find(
    ({ problem }: { problem: unknown }) => problem === null,
  );
  // In turn: the last one must see the other signatures.
  for (const name of THREE) await quorate(name, "approve", fingerprint);
  const follows = (seen: { epoch: number; trustees: readonly { readonly nodeId: string }[] }) =>
    seen.epoch === epoch && seen.trustees.some(({ nodeId }) => nodeId === "frida") === isTrustee;
  // This command notes a final charter in etcd. An idle node would look at the contract a minute later.
  await until(scene, "the new charter to be final", async () =>
    follows(JSON.parse(await quorate("trustee-1", "trustee", "list"))),
  );
  for (const name of TRUSTEES)
    await until(scene, `${name} to follow it`, async () =>
      follows(await clientOf(scene, name).status()),
    );
}

async function voteByThree(scene: Scene, txId: string): Promise<void> {
  await Promise.all(THREE.map((name) => clientOf(scene, name).vote(txId, "42")));
}

/** The newcomer casts the fourth vote. */
async function decides(scene: Scene, newcomer: Newcomer, txId: string) {
  await newcomer.vote(txId);
  const witness = clientOf(scene, "trustee-1");
  await until(scene, `${txId} to reach the threshold`, async () => {
    const status = (await witness.transaction(txId))?.status ?? "COLLECTING";
    assert.notEqual(status, "ABORTED_BYZANTINE");
    return status !== "COLLECTING";
  });
  const frida = (await witness.status()).trustees.find(({ nodeId }) => nodeId === "frida");
  assert.equal(frida?.banned, false);
  return `its vote decided the id ${txId}, and it is not banned`;
}
