import { glob, readFile } from "node:fs/promises";
import { join } from "node:path";
import { runInNewContext } from "node:vm";
import { fetchForeign } from "../../../kit/foreign.ts";
import type { Chain, Contract } from "./chain.ts";

const CORE = {
  name: "@hyperlane-xyz/core",
  version: "12.1.0",
  integrity:
    "sha512-8kl5+zuir0nKHXfeo2ssySvB2P3eVdTYAJX24O9+lpFFA9BUytYVFPCcJ+8fxX0OAY4HICBOUt/OB180j+EABg==",
};

/** The package has its builds only in modules that import ethers, so their constants are cut out. */
export async function deployHyperlane(chain: Chain, name: string, ...args): Promise<Contract> {
  const pattern = join(
    await fetchForeign(CORE),
    "dist/typechain/factories/**",
    `${name}__factory.js`,
  );
  const [file] = await Array.fromAsync(glob(pattern));
  const text: string = await readFile(file, "utf8");
  const constants = text.slice(
    text.indexOf("const _abi"),
    text.search(/^(const isSuperArgs|export class)/m),
  );
  const build = runInNewContext(`${constants}; JSON.stringify({ abi: _abi, bytecode: _bytecode })`);
  return await chain.deploy(JSON.parse(build), ...args);
}
