import { prng } from "@quorate/testkit";
import { expect, test } from "vitest";
import { SortedNames } from "./sorted-names.ts";

test("each page equals that of a sorted list, as the set grows and empties", () => {
  const random = prng(1);
  const names = new SortedNames();
  const model = new Set<string>();
  const draw = () => `${"aB"[random.below(2)]}${random.below(3_000)}`;
  for (const addsOf100 of [90, 50, 0, 90])
    for (let step = 1; step <= 30_000; step++) {
      const name = draw();
      const adds = random.below(100) < addsOf100;
      if (adds && !model.has(name)) names.add(name);
      if (adds) model.add(name);
      else if (model.delete(name)) names.delete(name);
      if (step % 1_000 !== 0) continue;
      const after = random.below(3) === 0 ? null : draw();
      const limit = 1 + random.below(2_000);
      const later = [...model].filter((one) => after === null || one > after).sort();
      expect(names.page(after, limit)).toEqual(later.slice(0, limit));
      expect(names.size).toBe(model.size);
    }
});
