import type { Chain, ChainSigner, SubmissionStore } from "@quorate/core/ports";
import { overriding } from "@quorate/engine";
import type { SendingPorts } from "../../../kit/hooks/faults/faulty-ports.ts";
import type { WeatherKind } from "./weather.ts";

export interface Mutant {
  readonly name: string;
  /** What is wrong with it. */
  readonly wrong: string;
  readonly wrap: (ports: SendingPorts) => SendingPorts;
  /** Faults of its processes, where its mistake shows. */
  readonly aim: string;
  readonly weather: readonly WeatherKind[];
}

const changing = (
  ports: SendingPorts,
  change: {
    readonly submissions?: Partial<SubmissionStore>;
    readonly chain?: Partial<Chain>;
    readonly signer?: Partial<ChainSigner>;
  },
): SendingPorts => ({
  store: ports.store,
  submissions: overriding(ports.submissions, change.submissions ?? {}),
  chain: overriding(ports.chain, change.chain ?? {}),
  signer: overriding(ports.signer, change.signer ?? {}),
});

/** Mistakes that real submitters make, each of which the same command must catch. */
export const MUTANTS: readonly Mutant[] = [
  {
    name: "send-before-commit",
    wrong: "sends a transaction while its nonce and its bytes are not committed yet",
    wrap: (ports) =>
      changing(ports, {
        submissions: {
          assign: (lease, request, options) => {
            const sign: typeof request.sign = async (nonce) => {
              const signed = await request.sign(nonce);
              await ports.chain.send(signed.raw, options);
              return signed;
            };
            return ports.submissions.assign(lease, { ...request, sign }, options);
          },
        },
      }),
    aim: "chain.send.after=kill@1",
    weather: ["reorg", "drop-one"],
  },
  {
    name: "delete-old-attempt",
    wrong: "forgets the old transaction of a nonce when it signs a dearer one",
    wrap: (ports) =>
      changing(ports, {
        submissions: {
          liveSlots: async (sender, options) =>
            (await ports.submissions.liveSlots(sender, options)).map((slot) => ({
              ...slot,
              attempts: slot.attempts.slice(-1),
            })),
        },
      }),
    aim: "",
    weather: ["full-blocks"],
  },
  {
    name: "bump-sent-before-stored",
    wrong: "sends a dearer transaction before it is stored",
    wrap: (ports) =>
      changing(ports, {
        submissions: {
          addAttempt: async (lease, nonce, attempt, options) => {
            await ports.chain.send(attempt.raw, options);
            return await ports.submissions.addAttempt(lease, nonce, attempt, options);
          },
        },
      }),
    aim: "pg.add-attempt.before=kill@1",
    weather: ["fee-spike"],
  },
  {
    name: "requeue-at-latest",
    wrong: "takes a foreign transaction for final as soon as it is in a block",
    wrap: (ports) =>
      changing(ports, {
        chain: {
          transactionCount: (address, _at, options) =>
            ports.chain.transactionCount(address, "latest", options),
        },
      }),
    aim: "",
    weather: ["foreign-then-reorg", "foreign-nonce", "reorg"],
  },
  {
    name: "nonce-from-rpc",
    wrong: "signs with the nonce that an endpoint counts, not with the one it has taken",
    wrap: (ports) =>
      changing(ports, {
        signer: {
          sign: async (transaction, options) => {
            const nonce = await ports.chain.transactionCount(
              ports.signer.address,
              "pending",
              options,
            );
            return await ports.signer.sign({ ...transaction, nonce }, options);
          },
        },
      }),
    aim: "chain.send.before=kill@3",
    weather: ["drop-all", "lag", "reorg"],
  },
];

/** @throws Error naming those there are. */
export function findMutant(name: string): Mutant {
  const found = MUTANTS.find((mutant) => mutant.name === name);
  if (found !== undefined) return found;
  const names = MUTANTS.map((mutant) => mutant.name).join(", ");
  throw new Error(`there is no mutant ${JSON.stringify(name)}; there are ${names}`);
}
