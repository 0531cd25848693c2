import { expect, test } from "vitest";
import { recordingTerminal } from "../testing/test-terminal.ts";
import { offerToCancel, requireConsent } from "./consent.ts";

const DANGER = { risk: "it burns", question: "Touch?", undone: "nothing is done", flag: "--yes" };
const person = (answer: boolean) => ({
  ...recordingTerminal(),
  isInteractive: true,
  confirm: async () => answer,
});

test("without a terminal a danger is refused, with its risk and the flag that accepts it", async () => {
  await expect(requireConsent(DANGER, recordingTerminal())).rejects.toThrow(
    /^nothing is done: it burns\n.*give --yes/,
  );
});

test("a person sees the risk, and decides", async () => {
  const willing = person(true);
  await requireConsent(DANGER, willing);
  expect(willing.stderr()).toBe("it burns");
  await expect(requireConsent(DANGER, person(false))).rejects.toThrow(/^nothing is done$/);
});

test("only a person can cancel what the command line spells out", async () => {
  const script = { ...person(false), isInteractive: false };
  await expect(offerToCancel("Sign?", "unsigned", script)).resolves.toBeUndefined();
  await expect(offerToCancel("Sign?", "unsigned", person(true))).resolves.toBeUndefined();
  await expect(offerToCancel("Sign?", "unsigned", person(false))).rejects.toThrow("unsigned");
});
