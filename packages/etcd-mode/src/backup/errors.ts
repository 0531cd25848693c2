/** A backup can't be made, is invalid, or can't be restored. Nothing was changed. */
export class BackupError extends Error {
  override readonly name = "BackupError";
  readonly code: "EXISTS" | "NOT_GOOD" | "WRONG_CLUSTER" | "NO_CLUSTER" | "ETCD_TOOL" | "WRITE";
  constructor(code: BackupError["code"], message: string, options?: ErrorOptions) {
    super(message, options);
    this.code = code;
  }
}

export const notGood = (what: string, problems: readonly string[]): BackupError =>
  new BackupError("NOT_GOOD", [`${what}:`, ...problems].join("\n  "));
