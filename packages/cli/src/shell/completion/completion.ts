import { nodeSchema, settingsOf, submitterSchema } from "@quorate/platform/settings";
import { InvalidArgumentError } from "commander";
import { argument, command, type Definition } from "../command.ts";
import { completionScript, SHELLS, type Shell } from "./scripts.ts";
import { type AppFlag, commandWords } from "./tree.ts";

/** The flags that `quorate node` and `quorate submitter` accept besides their settings. */
const APP_FLAGS: readonly AppFlag[] = [
  { flag: "config", help: "configuration file (JSON)" },
  { flag: "set", help: "any setting by its path; repeatable" },
];

function shellFrom(text: string): Shell {
  const shell = SHELLS.find((known) => known === text);
  if (shell !== undefined) return shell;
  throw new InvalidArgumentError(`It must be one of ${SHELLS.join(", ")}.`);
}

const completion: Definition = (self, context) => {
  const define = command({
    inputs: { shell: argument("<shell>", SHELLS.join(", "), shellFrom) },
    examples: [
      "quorate completion bash > /etc/bash_completion.d/quorate",
      "source <(quorate completion zsh)",
      "quorate completion fish > ~/.config/fish/completions/quorate.fish",
    ],
    run: async ({ shell }, out) => {
      const words = commandWords(self.parent ?? self, {
        "/node": [...APP_FLAGS, ...settingsOf(nodeSchema)],
        "/submitter": [...APP_FLAGS, ...settingsOf(submitterSchema)],
      });
      const script = completionScript(shell, words);
      out.answer({ shell, script }, script);
    },
  });
  define(self, context);
};

export const COMMANDS = { completion };
