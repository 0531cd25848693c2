import { execFileSync } from "node:child_process";
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { describe, expect, it } from "vitest";
import { parse } from "yaml";
import { ROOT } from "./program.ts";
import { countCommands, recipe, systemdRecipe } from "./recipes.ts";

const read = (path: string) => parse(readFileSync(join(ROOT, path), "utf8"), { merge: true });
const { node, observer } = read("deploy/trustee/compose.yml").services;

describe("docs/operate/trustee.md", () => {
  it("joins in ten commands or fewer", () => {
    expect(countCommands(["a && b", "c; d | e # f; g"])).toBe(5);
    expect(countCommands(recipe("Quick start").flat())).toBeLessThanOrEqual(10);
  });

  it.each(["Quick start", "Upgrade", "systemd"])("checks out a release in %s", (heading) => {
    const building = recipe(heading).filter((block) => /\bbuild\b/.test(block.join()));
    expect(building).not.toEqual([]);
    for (const block of building) expect(block.join(" ")).toMatch(/checkout RELEASE .*\bbuild\b/);
  });

  // The test that types the page gives the image another name.
  it.each(["Quick start", "Upgrade"])("builds in %s the image that compose runs", (heading) => {
    const [, tag] = /docker build .*-t (\S+)/.exec(recipe(heading).join("\n")) ?? [];
    expect(node.image).toBe(`\${QUORATE_IMAGE:-${tag}}`);
  });

  it("runs the new release's doctor before an upgrade replaces the node", () => {
    expect(recipe("Upgrade").join(" ")).toMatch(/ build .* doctor .*compose up/);
    expect(systemdRecipe("Upgrade").join(" ")).toMatch(/ build.* doctor .*previous.* restart /);
  });

  it("has valid shell in the recipes for systemd, which only --all-recipes types", () => {
    const input = recipe("systemd").flat().join("\n");
    expect(input).toContain("systemctl");
    execFileSync("bash", ["-n"], { input });
  });
});

describe("deploy/trustee/compose.yml", () => {
  it("confines the node as docker-compose.yml does", () => {
    const { image: _image, user: _user, ...confined } = read("docker-compose.yml")["x-quorate"];
    expect(node).toMatchObject(confined);
    expect(observer).toMatchObject(confined);
  });

  it("starts the observer only on request, and without the node's keys", () => {
    expect(observer.profiles).toEqual(["observer"]);
    expect(observer.volumes).toEqual([{ type: "bind", source: "./observer", target: "/data" }]);
    expect(observer.environment.QUORATE_NODE_URL).toBe(
      `http://node:${node.environment.QUORATE_API_PORT}`,
    );
  });

  it("publishes gossip to all, and the API to this machine only", () => {
    expect(node.ports).toEqual([
      expect.stringMatching(/^\$\{\w+:-4001\}:4001$/),
      expect.stringMatching(/^127\.0\.0\.1:/),
    ]);
  });
});
