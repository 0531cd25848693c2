-- Stretches of absence, and the retention of bulky rows. This script deletes and rewrites no row.

-- One trustee's silences in a row. Each silence stays a row of byzantine_violations.
CREATE TABLE absence (
  peer_id text NOT NULL,
  -- Counts a trustee's stretches from 1.
  number integer NOT NULL CHECK (number >= 1),
  -- The id of its first silence in byzantine_violations.
  first_violation bigint NOT NULL UNIQUE,
  missed bigint NOT NULL CHECK (missed >= 1),
  last_missed_at timestamptz NOT NULL,
  -- NULL until the trustee votes again.
  returned_at timestamptz,
  PRIMARY KEY (peer_id, number)
);

-- The votes between earlier silences may be gone, so here an hour without a silence ends a stretch.
INSERT INTO absence
  SELECT peer_id, number, min(id), count(*), max(detected_at),
    CASE WHEN number < max(number) OVER (PARTITION BY peer_id) OR max(last_seen) > max(detected_at)
      THEN max(detected_at) END
  FROM (
    SELECT *, count(*) FILTER (WHERE pause IS NULL OR pause > interval '1 hour')
      OVER (PARTITION BY peer_id ORDER BY id) AS number
    FROM (
      SELECT id, peer_id, detected_at,
        detected_at - lag(detected_at) OVER (PARTITION BY peer_id ORDER BY id) AS pause
      FROM byzantine_violations WHERE violation_type = 'SILENT_FAILURE' AND verified
    ) AS silences
  ) AS numbered LEFT JOIN node_reputation USING (peer_id)
  GROUP BY peer_id, number;

-- Finds the few other violations among millions of silences.
CREATE INDEX byzantine_violations_offences ON byzantine_violations (id)
  WHERE violation_type <> 'SILENT_FAILURE';

-- When retention removed the slot's attempts, its transitions and its certificate's text.
-- The slot itself stays, so that its nonce is never given out again.
ALTER TABLE slot ADD COLUMN pruned_at timestamptz;
CREATE INDEX slot_prunable ON slot (created_at)
  WHERE pruned_at IS NULL AND state NOT IN ('RESERVED', 'SIGNED', 'INCLUDED');

-- The row stays for the submissions that name it. Its id admits no other text.
ALTER TABLE certificate ALTER body DROP NOT NULL;

-- Earlier receipts count as recorded now.
ALTER TABLE discard_receipts ADD COLUMN recorded_at timestamptz NOT NULL DEFAULT now();

-- Only a transaction that has set quorate.pruning gets past these three guards, and only by one verb.
DROP TRIGGER append_only ON certificate;
CREATE TRIGGER append_only BEFORE DELETE OR TRUNCATE ON certificate
  EXECUTE FUNCTION refuse_change();
CREATE TRIGGER pruning_only BEFORE UPDATE ON certificate
  WHEN (current_setting('quorate.pruning', true) IS DISTINCT FROM 'on')
  EXECUTE FUNCTION refuse_change();

DROP TRIGGER append_only ON slot_history;
CREATE TRIGGER append_only BEFORE UPDATE OR TRUNCATE ON slot_history
  EXECUTE FUNCTION refuse_change();
CREATE TRIGGER pruning_only BEFORE DELETE ON slot_history
  WHEN (current_setting('quorate.pruning', true) IS DISTINCT FROM 'on')
  EXECUTE FUNCTION refuse_change();

DROP TRIGGER append_only ON discard_receipts;
CREATE TRIGGER append_only BEFORE UPDATE OR TRUNCATE ON discard_receipts
  EXECUTE FUNCTION refuse_change();
CREATE TRIGGER pruning_only BEFORE DELETE ON discard_receipts
  WHEN (current_setting('quorate.pruning', true) IS DISTINCT FROM 'on')
  EXECUTE FUNCTION refuse_change();

-- The same rule as in version 4, where its cached plan read every slot.
CREATE OR REPLACE FUNCTION guard_sender() RETURNS trigger
  LANGUAGE plpgsql SET search_path FROM CURRENT
  AS $$
  BEGIN
    IF TG_OP = 'DELETE' THEN
      -- A sender that is created anew would start again at epoch 1 and let old leaders in.
      RAISE EXCEPTION 'a sender is never deleted' USING ERRCODE = 'QU002';
    END IF;
    IF NEW.epoch < OLD.epoch THEN
      RAISE EXCEPTION 'the epoch of a sender never goes down' USING ERRCODE = 'QU001';
    END IF;
    IF NEW.next_nonce < OLD.next_nonce AND (NOT OLD.frozen OR NEW.epoch = OLD.epoch OR NEW.next_nonce <= (
      SELECT max(nonce) FROM slot WHERE chain_id = NEW.chain_id AND sender = NEW.address)) THEN
      RAISE EXCEPTION 'next_nonce of a sender goes down only while it is frozen, under a new epoch, and past no slot'
        USING ERRCODE = 'QU001';
    END IF;
    RETURN NEW;
  END
  $$;
