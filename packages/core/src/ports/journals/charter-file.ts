import type { SignedCharter } from "../../charter/charter-file.ts";
import type { AbortOptions } from "../lifecycle.ts";

export interface KeptCharters {
  /** The charters that this process has verified, starting with the first. */
  readonly charters: readonly SignedCharter[];
  /**
   * Proposed charters, for the newest and the next epoch, that enough trustees have signed. The
   * contract may adopt any of them but stores only a hash, so the full text is kept here in case
   * etcd loses it.
   */
  readonly approved: readonly SignedCharter[];
}

/**
 * Stores a process's charters on its own disk, so that etcd can't later roll the process back to an
 * older charter.
 */
export interface CharterFile {
  /**
   * Returns the last saved charters, or empty lists if none were saved. Rejects if the file is
   * damaged.
   */
  load(options?: AbortOptions): Promise<KeptCharters>;
  /**
   * Replaces the whole content, and resolves once it is durable. A crash leaves either the old or
   * the new content.
   */
  save(kept: KeptCharters): Promise<void>;
}
