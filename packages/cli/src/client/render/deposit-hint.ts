/**
 * A hint for an unknown id that looks like a transaction hash, because a deposit's id is not its
 * transaction's hash. Null for any other id.
 */
export function depositHint(txId: string): string | null {
  if (!/^0x[0-9a-fA-F]{64}$/.test(txId)) return null;
  return `If that is the hash of a source transaction, its logs have other ids. Follow them with: quorate deposit ${txId}`;
}
