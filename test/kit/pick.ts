import type { SeededRandom } from "@quorate/testkit";

export function pick<T>(random: SeededRandom, items: readonly T[]): T {
  return items[random.below(items.length)]!;
}
