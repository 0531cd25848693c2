import { expect, it } from "vitest";
import { capitalised, splitAtNames } from "./names.ts";

const names = new Map(["anna", "r.1", "r.1:2", "(x"].map((name) => [name, {}]));

it("finds only whole names", () => {
  const parts = splitAtNames("anna: r.1, r.1:2, r.10, rx1, joanna and r.1.", names);
  expect(parts.filter((_, at) => at % 2 === 1)).toEqual(["anna", "r.1", "r.1:2", "r.1"]);
});

it("capitalises a sentence, and never a name", () => {
  const texts = ["ids were aborted", "anna is offline", "trustee-1 is offline", "etcd is full"];
  expect(texts.map((text) => capitalised(text, names))).toEqual(texts.with(0, "Ids were aborted"));
});
