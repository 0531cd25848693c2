-- Lets the submitter reopen final nonces and results that the chain has lost. An older release
-- treats them as any others. The script may be repeated, and reads and rewrites no row.
--
-- The guards are those of version 4, with two more rules:
-- - A transaction that has set quorate.reopening may undo a final state.
-- - A reopened submission keeps its finalized_block, which marks it, and is never aborted.

CREATE OR REPLACE FUNCTION guard_slot() RETURNS trigger
  LANGUAGE plpgsql SET search_path FROM CURRENT
  AS $$
  BEGIN
    IF TG_OP = 'INSERT' THEN
      IF NEW.state NOT IN ('RESERVED', 'SIGNED') THEN
        RAISE EXCEPTION 'a slot begins as RESERVED or SIGNED, not %', NEW.state USING ERRCODE = 'QU001';
      END IF;
      RETURN NEW;
    END IF;
    IF TG_OP = 'DELETE' THEN
      IF slot_is_live(OLD.state) THEN
        RAISE EXCEPTION 'slot % is not final and may not be deleted', OLD.nonce USING ERRCODE = 'QU002';
      END IF;
      RETURN OLD;
    END IF;
    IF NEW.chain_id <> OLD.chain_id OR NEW.sender <> OLD.sender OR NEW.nonce <> OLD.nonce
      OR NEW.certificate IS DISTINCT FROM OLD.certificate OR NEW.gas_limit <> OLD.gas_limit THEN
      RAISE EXCEPTION 'the batch of slot % is written once', OLD.nonce USING ERRCODE = 'QU002';
    END IF;
    IF NOT slot_is_live(OLD.state) AND NEW.state IN ('RESERVED', 'SIGNED')
      AND current_setting('quorate.reopening', true) = 'on' THEN
      RETURN NEW;
    END IF;
    IF NOT slot_may_move(OLD.state, NEW.state) THEN
      RAISE EXCEPTION 'slot % may not move from % to %', OLD.nonce, OLD.state, NEW.state
        USING ERRCODE = 'QU001';
    END IF;
    RETURN NEW;
  END
  $$;

CREATE OR REPLACE FUNCTION guard_submission() RETURNS trigger
  LANGUAGE plpgsql SET search_path FROM CURRENT
  AS $$
  BEGIN
    IF TG_OP = 'INSERT' THEN
      IF NEW.state <> 'QUEUED' THEN
        RAISE EXCEPTION 'a submission begins as QUEUED, not %', NEW.state USING ERRCODE = 'QU001';
      END IF;
      IF EXISTS (SELECT 1 FROM aborted WHERE tx_id = NEW.tx_id) THEN
        RAISE EXCEPTION '% is aborted and may not be queued', NEW.tx_id USING ERRCODE = 'QU001';
      END IF;
      RETURN NEW;
    END IF;
    IF TG_OP = 'DELETE' THEN
      IF OLD.state <> 'FINALIZED' OR OLD.confirmed_at IS NULL THEN
        RAISE EXCEPTION 'submission % is %: only a confirmed one may be archived', OLD.tx_id, OLD.state
          USING ERRCODE = 'QU002';
      END IF;
      RETURN OLD;
    END IF;
    IF NEW.tx_id <> OLD.tx_id OR NEW.key <> OLD.key OR NEW.value <> OLD.value
      OR NEW.chain_id <> OLD.chain_id OR NEW.decision_revision <> OLD.decision_revision
      OR NEW.trustee_epoch <> OLD.trustee_epoch THEN
      RAISE EXCEPTION 'the decision in submission % is written once', OLD.tx_id USING ERRCODE = 'QU002';
    END IF;
    IF OLD.state <> 'FINALIZED' AND OLD.finalized_block IS NOT NULL
      AND (NEW.state = 'ABORTED' OR NEW.finalized_block IS NULL AND NEW.state <> 'FINALIZED') THEN
      RAISE EXCEPTION 'submission % was final, and stays a result', OLD.tx_id USING ERRCODE = 'QU001';
    END IF;
    IF OLD.state = 'FINALIZED' AND NEW.state IN ('QUEUED', 'CERTIFIED', 'ASSIGNED')
      AND current_setting('quorate.reopening', true) = 'on'
      AND NEW.finalized_block IS NOT NULL AND NEW.certificate IS NOT DISTINCT FROM OLD.certificate THEN
      RETURN NEW;
    END IF;
    IF NOT submission_may_move(OLD.state, NEW.state) THEN
      RAISE EXCEPTION 'submission % may not move from % to %', OLD.tx_id, OLD.state, NEW.state
        USING ERRCODE = 'QU001';
    END IF;
    IF OLD.state = 'FINALIZED' AND (NEW.finalized_at, NEW.finalized_block, NEW.finalized_tx)
      IS DISTINCT FROM (OLD.finalized_at, OLD.finalized_block, OLD.finalized_tx) THEN
      RAISE EXCEPTION 'where submission % is final is written once', OLD.tx_id USING ERRCODE = 'QU002';
    END IF;
    IF NEW.certificate IS DISTINCT FROM OLD.certificate AND NEW.state <> 'QUEUED'
      AND (OLD.state, NEW.state) <> ('QUEUED', 'CERTIFIED') THEN
      RAISE EXCEPTION 'submission % keeps its certificate until it is queued again', OLD.tx_id
        USING ERRCODE = 'QU002';
    END IF;
    IF OLD.nonce IS NULL AND NEW.nonce IS NOT NULL AND NEW.state <> 'ASSIGNED' THEN
      RAISE EXCEPTION 'submission % may not get a nonce and be %', OLD.tx_id, NEW.state
        USING ERRCODE = 'QU002';
    END IF;
    IF OLD.nonce IS NOT NULL AND (NEW.sender, NEW.nonce) IS DISTINCT FROM (OLD.sender, OLD.nonce)
      AND NEW.state NOT IN ('QUEUED', 'CERTIFIED') THEN
      RAISE EXCEPTION 'submission % keeps its nonce until it goes again', OLD.tx_id
        USING ERRCODE = 'QU002';
    END IF;
    RETURN NEW;
  END
  $$;
