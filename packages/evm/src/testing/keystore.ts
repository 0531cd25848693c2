import type { Hex } from "@quorate/core/ports";
import * as Keystore from "ox/Keystore";

/** A keystore file that opens at once. */
export const keystoreOf = (key: Hex, password: string): string =>
  JSON.stringify(Keystore.encrypt(key, ...Keystore.pbkdf2({ password, iterations: 1_000 })));
