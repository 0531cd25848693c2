-- One proof for the votes of a frame. This script reads and rewrites no row.

-- After `quorate cluster upgrade`, votes that arrive together keep only their value and index in
-- vote_history.proof. Their Merkle proof is in a row of this table with the same signature, in the
-- form of the ledger's entries of votes. A part may be here twice.
CREATE TABLE frame_part (
  signature bytea NOT NULL,
  part jsonb NOT NULL,
  revision bigint NOT NULL,
  received_at timestamptz NOT NULL DEFAULT now()
);

CREATE INDEX frame_part_signature ON frame_part (signature);
CREATE INDEX frame_part_received_at ON frame_part (received_at);

CREATE TRIGGER write_once BEFORE UPDATE ON frame_part
  FOR EACH ROW EXECUTE FUNCTION refuse_change();

-- To frame_part what vote_history_archive is to vote_history.
CREATE TABLE frame_part_archive (
  LIKE frame_part,
  archived_at timestamptz NOT NULL DEFAULT now()
);

CREATE TRIGGER write_once BEFORE UPDATE ON frame_part_archive
  FOR EACH ROW EXECUTE FUNCTION refuse_change();
