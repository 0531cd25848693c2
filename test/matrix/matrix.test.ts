import { describe, expect, test } from "vitest";
import { EXEMPTIONS, type Exception, KNOWN_FAULTS } from "./exceptions.ts";
import { PROFILES } from "./profiles/profiles.ts";
import { Stage } from "./stage.ts";
import { USERS } from "./users/users.ts";

const find = (exceptions: readonly Exception[], user: string, profile: string) =>
  exceptions.find(({ users, profiles }) => users.includes(user) && profiles.includes(profile));

describe.each(Object.entries(USERS))("%s", (user, { play, tasks }) => {
  for (const [name, profile] of Object.entries(PROFILES)) {
    const isExempt = find(EXEMPTIONS, user, name) !== undefined;
    // CI has the time for the cells in which the profile bears on the user's work.
    const isForCi = !isExempt && tasks.some((task) => profile.bearsOn.includes(task));
    const options = {
      fails: isExempt || find(KNOWN_FAULTS, user, name) !== undefined,
      tags: isForCi ? [] : ["slow"],
    };
    test(`on ${name}`, options, async () => {
      const stage = new Stage(profile);
      await play(stage);
      stage.destination.expectNoWaste();
    });
  }
});

test("each exception names cells that exist, and says why", () => {
  for (const { users, profiles, reason } of [...EXEMPTIONS, ...KNOWN_FAULTS]) {
    expect(Object.keys(USERS)).toEqual(expect.arrayContaining([...users]));
    expect(Object.keys(PROFILES)).toEqual(expect.arrayContaining([...profiles]));
    expect(reason).toMatch(/^\S+( \S+){4,}\.$/);
  }
});
