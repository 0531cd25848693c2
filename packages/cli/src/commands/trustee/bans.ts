import { hostname, userInfo } from "node:os";
import type { BanList } from "@quorate/api";
import type { Command } from "commander";
import type { CommandContext } from "../../context.ts";
import { EXIT } from "../../failure.ts";
import { httpUrl } from "../../options.ts";
import { table } from "../../render/table.ts";
import { jsonDocument, type Style, type Terminal } from "../../terminal.ts";
import type { ProposeOptions } from "./charter-actions.ts";
import { load, proposing } from "./trustee.ts";

interface BansOptions {
  readonly node?: string;
  readonly json?: true;
}

/** `bans` and `ban lift`. */
export function addBanCommands(program: Command, { terminal, done }: CommandContext): void {
  program
    .command("bans")
    .description("who is banned: since when, why, how sure, and the evidence")
    .option("-n, --node <url>", "node to ask [QUORATE_NODE]", httpUrl)
    .option("--json", "print one JSON document")
    .addHelpText(
      "after",
      `
Examples:
  quorate bans
  quorate bans --json | jq -r '.bans[] | select(.grade == "OPINION") | .nodeId'`,
    )
    .action(done((options: BansOptions) => listBans(options, terminal)));
  proposing(program.command("ban").description("end a ban").command("lift"))
    .description("propose the same charter again, which ends all bans for a minority vote")
    .argument("<trustee>", "its name or peer id")
    .addHelpText(
      "after",
      `
Examples:
  quorate ban lift trustee-4 --dry-run
  quorate ban lift trustee-4

The trustees then run \`quorate approve\`. The banned one's approval counts too.`,
    )
    .action(
      done(async (name: string, options: ProposeOptions) => {
        const { liftAction, withCluster } = await load();
        return withCluster(options, terminal, (cluster) =>
          liftAction(name, options, terminal, cluster),
        );
      }),
    );
}

/** `user@host`, as the machine knows them. */
export function operatorDefault(): string {
  try {
    return `${userInfo().username}@${hostname()}`;
  } catch {
    // A container may run under a number that has no name.
    return `uid-${process.getuid?.() ?? "unknown"}@${hostname()}`;
  }
}

async function listBans(options: BansOptions, terminal: Terminal): Promise<number> {
  const { nodeClientFrom } = await import("../../clients.ts");
  const client = nodeClientFrom(options.node, process.env);
  const list = await client.bans();
  if (options.json === true) terminal.data(jsonDocument(list));
  else terminal.data(renderBans(list, terminal.dataStyle));
  if (options.json !== true && list.bans.some(({ grade }) => grade === "OPINION"))
    terminal.note("The trustees can end a ban for a minority vote: quorate ban lift TRUSTEE");
  return EXIT.ok;
}

function renderBans({ bans }: BanList, style: Style): string {
  return bans.length === 0
    ? "nobody is banned"
    : table(
        ["TRUSTEE", "SINCE", "REASON", "GRADE", "PEER", "EVIDENCE"],
        bans.map((ban) => [
          ban.nodeId ?? "-",
          ban.bannedAt,
          ban.reason,
          ban.grade === "PROOF" ? style.bad(ban.grade) : style.warn(ban.grade),
          ban.peerId,
          ban.evidenceId ?? "-",
        ]),
        style.dim,
      );
}
