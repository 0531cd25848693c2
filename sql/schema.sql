-- Version 4 of one cluster's schema. It is released and never changes: the files in migrations/
-- lead from it to the present version. The first submitter that starts runs them all in one
-- transaction, with search_path set to the cluster's schema. So no name here is qualified.
--
-- Guards (triggers) repeat rules that the program already keeps, so that neither a bug nor a
-- hand-typed statement can break them. They raise two SQLSTATEs:
--   QU001  a move that the state machine does not have
--   QU002  a change to something that is written once
-- "SET search_path FROM CURRENT" ties a function to this schema, whatever path its caller has.
-- Row triggers do not see TRUNCATE, so a table with one has a trigger no_truncate too.

-- One row, written by the program that runs this file. A release refuses a newer version.
CREATE TABLE schema_version (version integer PRIMARY KEY);

-- BIGINT cannot hold the upper half of a u64.
CREATE DOMAIN u64 AS numeric(20, 0)
  CONSTRAINT u64_range CHECK (VALUE >= 0 AND VALUE <= 18446744073709551615);

CREATE DOMAIN wei AS numeric(78, 0)
  CONSTRAINT wei_range CHECK (VALUE >= 0);

-- The guard of tables that only grow.
CREATE FUNCTION refuse_change() RETURNS trigger
  LANGUAGE plpgsql
  AS $$
  BEGIN
    RAISE EXCEPTION '% of % is refused: rows are only ever added', TG_OP, TG_TABLE_NAME
      USING ERRCODE = 'QU002';
  END
  $$;

-- =================================================================================================
-- Submissions: who may send, what is sent under which nonce, and all signed bytes
-- =================================================================================================

-- One row per account and chain. Its row lock is the one serialization point of
-- nonces, and its epoch the fencing number: made here, because an etcd revision
-- goes backwards when a snapshot is restored.
CREATE TABLE sender (
  chain_id u64 NOT NULL,
  address bytea NOT NULL CHECK (octet_length(address) = 20),
  epoch bigint NOT NULL CHECK (epoch >= 1),
  next_nonce u64 NOT NULL,
  frozen boolean NOT NULL DEFAULT false,
  frozen_reason text,
  frozen_at timestamptz,
  PRIMARY KEY (chain_id, address),
  CONSTRAINT sender_frozen_whole CHECK (
    frozen = (frozen_reason IS NOT NULL) AND frozen = (frozen_at IS NOT NULL))
);

-- An operator may lower next_nonce when a chain endpoint has put it out of reach. A nonce that ever
-- had a slot is never given out again, and the new epoch ends every leader that knows the old one.
CREATE FUNCTION guard_sender() RETURNS trigger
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
    IF NEW.next_nonce < OLD.next_nonce AND (NOT OLD.frozen OR NEW.epoch = OLD.epoch OR EXISTS (
      SELECT 1 FROM slot
      WHERE chain_id = NEW.chain_id AND sender = NEW.address AND nonce >= NEW.next_nonce)) THEN
      RAISE EXCEPTION 'next_nonce of a sender goes down only while it is frozen, under a new epoch, and past no slot'
        USING ERRCODE = 'QU001';
    END IF;
    RETURN NEW;
  END
  $$;

CREATE TRIGGER guard BEFORE UPDATE OR DELETE ON sender
  FOR EACH ROW EXECUTE FUNCTION guard_sender();
CREATE TRIGGER no_truncate BEFORE TRUNCATE ON sender EXECUTE FUNCTION refuse_change();

-- What t trustees have signed together: values for the contract, or ids that will never
-- have one. Kept for good: anybody may deliver it, at any time.
CREATE TABLE certificate (
  id bytea PRIMARY KEY CHECK (octet_length(id) = 32),
  -- As `quorate certificate` writes it, keys in their order.
  body json NOT NULL CHECK (
    body ->> 'kind' IN ('results', 'aborts') AND json_typeof(body -> 'items') = 'array'),
  created_at timestamptz NOT NULL DEFAULT now(),
  -- A certificate is stored under the hash of its own text, so nothing else can take its place.
  CONSTRAINT certificate_id_of_body CHECK (id = sha256(convert_to(body::text, 'UTF8')))
);

CREATE TRIGGER append_only BEFORE UPDATE OR DELETE OR TRUNCATE ON certificate
  EXECUTE FUNCTION refuse_change();

-- One nonce of one sender. UNIQUE (nonce) alone would forget chain and sender.
-- certificate is what its calldata is made of: it stays true when a submission has moved
-- on to another nonce. NULL for a nonce that is only filled.
CREATE TABLE slot (
  chain_id u64 NOT NULL,
  sender bytea NOT NULL,
  nonce u64 NOT NULL,
  -- RESERVED: the nonce is taken, and nothing signed for it is known yet.
  state text NOT NULL CHECK (state IN (
    'RESERVED', 'SIGNED', 'INCLUDED',
    'FINALIZED_OK', 'FINALIZED_REVERTED', 'FINALIZED_FOREIGN', 'FINALIZED_CANCEL')),
  certificate bytea REFERENCES certificate (id),
  gas_limit u64 NOT NULL,
  block_number u64,
  block_hash bytea CHECK (octet_length(block_hash) = 32),
  receipt_hash bytea CHECK (octet_length(receipt_hash) = 32),
  receipt_status text CHECK (receipt_status IN ('success', 'reverted')),
  -- The leader epoch that wrote the row last, and why: copied into slot_history.
  epoch bigint NOT NULL,
  reason text,
  created_at timestamptz NOT NULL DEFAULT now(),
  PRIMARY KEY (chain_id, sender, nonce),
  FOREIGN KEY (chain_id, sender) REFERENCES sender (chain_id, address),
  CONSTRAINT slot_not_mined CHECK (state NOT IN ('RESERVED', 'SIGNED')
    OR (block_number IS NULL AND block_hash IS NULL AND receipt_hash IS NULL AND receipt_status IS NULL)),
  CONSTRAINT slot_mined CHECK (state <> 'INCLUDED'
    OR (block_number IS NOT NULL AND block_hash IS NOT NULL
      AND receipt_hash IS NOT NULL AND receipt_status IS NOT NULL))
);

CREATE INDEX slot_live ON slot (chain_id, sender, nonce)
  WHERE state IN ('RESERVED', 'SIGNED', 'INCLUDED');

CREATE FUNCTION slot_is_live(state text) RETURNS boolean
  LANGUAGE sql IMMUTABLE PARALLEL SAFE
  AS $$ SELECT state IN ('RESERVED', 'SIGNED', 'INCLUDED') $$;

-- The moves of the core's state machine. A test compares every pair.
CREATE FUNCTION slot_may_move(from_state text, to_state text) RETURNS boolean
  LANGUAGE sql IMMUTABLE PARALLEL SAFE
  AS $$
    SELECT from_state = to_state OR (from_state, to_state) IN (
      ('RESERVED', 'SIGNED'), ('RESERVED', 'FINALIZED_FOREIGN'),
      ('SIGNED', 'INCLUDED'), ('INCLUDED', 'SIGNED'),
      ('SIGNED', 'FINALIZED_OK'), ('SIGNED', 'FINALIZED_REVERTED'),
      ('SIGNED', 'FINALIZED_FOREIGN'), ('SIGNED', 'FINALIZED_CANCEL'),
      ('INCLUDED', 'FINALIZED_OK'), ('INCLUDED', 'FINALIZED_REVERTED'),
      ('INCLUDED', 'FINALIZED_FOREIGN'), ('INCLUDED', 'FINALIZED_CANCEL'))
  $$;

CREATE FUNCTION guard_slot() RETURNS trigger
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
    IF NOT slot_may_move(OLD.state, NEW.state) THEN
      RAISE EXCEPTION 'slot % may not move from % to %', OLD.nonce, OLD.state, NEW.state
        USING ERRCODE = 'QU001';
    END IF;
    RETURN NEW;
  END
  $$;

CREATE FUNCTION record_slot_history() RETURNS trigger
  LANGUAGE plpgsql SET search_path FROM CURRENT
  AS $$
  BEGIN
    IF TG_OP = 'INSERT' THEN
      INSERT INTO slot_history (chain_id, sender, nonce, from_state, to_state, epoch, reason)
      VALUES (NEW.chain_id, NEW.sender, NEW.nonce, NULL, NEW.state, NEW.epoch, NEW.reason);
    ELSIF NEW.state <> OLD.state OR NEW.block_hash IS DISTINCT FROM OLD.block_hash THEN
      INSERT INTO slot_history
        (chain_id, sender, nonce, from_state, to_state, epoch, block_number, block_hash, reason)
      VALUES
        (NEW.chain_id, NEW.sender, NEW.nonce, OLD.state, NEW.state, NEW.epoch,
         NEW.block_number, NEW.block_hash, NEW.reason);
    END IF;
    RETURN NULL;
  END
  $$;

CREATE TRIGGER guard BEFORE INSERT OR UPDATE OR DELETE ON slot
  FOR EACH ROW EXECUTE FUNCTION guard_slot();
CREATE TRIGGER history AFTER INSERT OR UPDATE ON slot
  FOR EACH ROW EXECUTE FUNCTION record_slot_history();
CREATE TRIGGER no_truncate BEFORE TRUNCATE ON slot EXECUTE FUNCTION refuse_change();

-- Every transition of every slot, written by a trigger so that none is forgotten.
CREATE TABLE slot_history (
  id bigint GENERATED ALWAYS AS IDENTITY PRIMARY KEY,
  chain_id u64 NOT NULL,
  sender bytea NOT NULL,
  nonce u64 NOT NULL,
  from_state text,
  to_state text NOT NULL,
  epoch bigint NOT NULL,
  block_number u64,
  block_hash bytea,
  reason text,
  at timestamptz NOT NULL DEFAULT now()
);

CREATE INDEX slot_history_slot ON slot_history (chain_id, sender, nonce, id);

CREATE TRIGGER append_only BEFORE UPDATE OR DELETE OR TRUNCATE ON slot_history
  EXECUTE FUNCTION refuse_change();

-- Every transaction ever signed for a nonce. Only bytes read back from here are sent.
CREATE TABLE attempt (
  hash bytea PRIMARY KEY CHECK (octet_length(hash) = 32),
  seq bigint GENERATED ALWAYS AS IDENTITY,
  chain_id u64 NOT NULL,
  sender bytea NOT NULL,
  nonce u64 NOT NULL,
  kind text NOT NULL CHECK (kind IN ('ORIGINAL', 'BUMP', 'CANCEL', 'GAPFILL')),
  raw bytea NOT NULL CHECK (octet_length(raw) > 0),
  max_fee wei NOT NULL,
  tip wei NOT NULL,
  epoch bigint NOT NULL,
  created_at timestamptz NOT NULL DEFAULT now(),
  -- Advisory: losing these changes nothing.
  last_sent_at timestamptz,
  sent_count integer NOT NULL DEFAULT 0 CHECK (sent_count >= 0),
  last_outcome text,
  FOREIGN KEY (chain_id, sender, nonce) REFERENCES slot (chain_id, sender, nonce),
  CONSTRAINT attempt_time CHECK (isfinite(created_at))
);

CREATE INDEX attempt_slot ON attempt (chain_id, sender, nonce, seq);
-- Two leaders may each ask a remote signer for the same reserved nonce. One answer is kept.
CREATE UNIQUE INDEX attempt_original ON attempt (chain_id, sender, nonce) WHERE kind = 'ORIGINAL';

CREATE FUNCTION guard_attempt() RETURNS trigger
  LANGUAGE plpgsql SET search_path FROM CURRENT
  AS $$
  DECLARE
    slot_state text;
  BEGIN
    IF TG_OP = 'UPDATE' THEN
      IF NEW.hash <> OLD.hash OR NEW.raw <> OLD.raw OR NEW.chain_id <> OLD.chain_id
        OR NEW.sender <> OLD.sender OR NEW.nonce <> OLD.nonce OR NEW.kind <> OLD.kind
        OR NEW.max_fee <> OLD.max_fee OR NEW.tip <> OLD.tip OR NEW.epoch <> OLD.epoch THEN
        RAISE EXCEPTION 'a signed attempt is written once' USING ERRCODE = 'QU002';
      END IF;
      RETURN NEW;
    END IF;
    IF TG_OP = 'INSERT' THEN
      SELECT state INTO slot_state FROM slot
        WHERE chain_id = NEW.chain_id AND sender = NEW.sender AND nonce = NEW.nonce;
      -- A reserved slot becomes SIGNED before it gets its first attempt.
      IF slot_state NOT IN ('SIGNED', 'INCLUDED') THEN
        RAISE EXCEPTION 'slot % is % and takes no attempt', NEW.nonce, slot_state USING ERRCODE = 'QU001';
      END IF;
      RETURN NEW;
    END IF;
    -- A replaced transaction may still be the one that is mined: another endpoint can hold it.
    SELECT state INTO slot_state FROM slot
      WHERE chain_id = OLD.chain_id AND sender = OLD.sender AND nonce = OLD.nonce;
    IF slot_is_live(slot_state) THEN
      RAISE EXCEPTION 'attempts of slot % may not be deleted before it is final', OLD.nonce
        USING ERRCODE = 'QU002';
    END IF;
    RETURN OLD;
  END
  $$;

CREATE TRIGGER guard BEFORE INSERT OR UPDATE OR DELETE ON attempt
  FOR EACH ROW EXECUTE FUNCTION guard_attempt();
CREATE TRIGGER no_truncate BEFORE TRUNCATE ON attempt EXECUTE FUNCTION refuse_change();

-- Every transaction id that was ever enqueued or aborted, for ever. Retention may remove a
-- submission; without this the same id could then be submitted again.
CREATE TABLE tombstone (
  tx_id text PRIMARY KEY,
  -- NULL: aborted before a value was queued.
  value u64,
  created_at timestamptz NOT NULL DEFAULT now(),
  -- One row that the program can't parse would stop all rows that are read with it.
  CONSTRAINT tombstone_tx_id CHECK (tx_id ~ '^[A-Za-z0-9][A-Za-z0-9._:-]{0,127}$')
);

CREATE TRIGGER append_only BEFORE UPDATE OR DELETE OR TRUNCATE ON tombstone
  EXECUTE FUNCTION refuse_change();

-- What the submitter itself found aborted, before it asks trustees to sign that: none of
-- these ids is ever queued.
CREATE TABLE aborted (
  tx_id text PRIMARY KEY REFERENCES tombstone (tx_id),
  reason text NOT NULL,
  certificate bytea REFERENCES certificate (id),
  created_at timestamptz NOT NULL DEFAULT now()
);

CREATE INDEX aborted_unsigned ON aborted (created_at, tx_id) WHERE certificate IS NULL;

CREATE FUNCTION guard_aborted() RETURNS trigger
  LANGUAGE plpgsql SET search_path FROM CURRENT
  AS $$
  BEGIN
    IF TG_OP = 'INSERT' THEN
      IF EXISTS (SELECT 1 FROM submission WHERE tx_id = NEW.tx_id AND state <> 'ABORTED') THEN
        RAISE EXCEPTION '% is a submission and may not be aborted beside it', NEW.tx_id
          USING ERRCODE = 'QU001';
      END IF;
      RETURN NEW;
    END IF;
    IF TG_OP = 'DELETE' OR OLD.certificate IS NOT NULL
      OR NEW.tx_id <> OLD.tx_id OR NEW.reason <> OLD.reason THEN
      RAISE EXCEPTION 'the abort of % is written once, and so is its certificate', OLD.tx_id
        USING ERRCODE = 'QU002';
    END IF;
    RETURN NEW;
  END
  $$;

CREATE TRIGGER guard BEFORE INSERT OR UPDATE OR DELETE ON aborted
  FOR EACH ROW EXECUTE FUNCTION guard_aborted();
CREATE TRIGGER no_truncate BEFORE TRUNCATE ON aborted EXECUTE FUNCTION refuse_change();

-- A decided value on its way to the chain.
CREATE TABLE submission (
  tx_id text PRIMARY KEY REFERENCES tombstone (tx_id),
  -- Order of arrival; a submission that is queued again keeps its place.
  seq bigint GENERATED ALWAYS AS IDENTITY,
  key bytea NOT NULL UNIQUE CHECK (octet_length(key) = 32),
  value u64 NOT NULL,
  trustee_epoch bigint NOT NULL,
  decision_revision bigint NOT NULL CHECK (decision_revision >= 0),
  state text NOT NULL DEFAULT 'QUEUED' CHECK (state IN (
    'QUEUED', 'CERTIFIED', 'ASSIGNED', 'INCLUDED', 'FINALIZED', 'ABORTED', 'QUARANTINED')),
  certificate bytea REFERENCES certificate (id),
  chain_id u64 NOT NULL,
  sender bytea,
  nonce u64,
  tries integer NOT NULL DEFAULT 0 CHECK (tries >= 0),
  queued_at timestamptz NOT NULL DEFAULT now(),
  finalized_at timestamptz,
  finalized_block u64,
  finalized_tx bytea CHECK (octet_length(finalized_tx) = 32),
  confirmed_at timestamptz,
  -- Why it is QUARANTINED or ABORTED.
  reason text,
  FOREIGN KEY (chain_id, sender, nonce) REFERENCES slot (chain_id, sender, nonce),
  CONSTRAINT submission_slot_whole CHECK ((sender IS NULL) = (nonce IS NULL)),
  CONSTRAINT submission_waiting_has_no_slot CHECK (
    state NOT IN ('QUEUED', 'CERTIFIED') OR nonce IS NULL),
  CONSTRAINT submission_queued_is_unsigned CHECK (state <> 'QUEUED' OR certificate IS NULL),
  CONSTRAINT submission_certified CHECK (
    state NOT IN ('CERTIFIED', 'ASSIGNED', 'INCLUDED') OR certificate IS NOT NULL),
  CONSTRAINT submission_assigned_has_slot CHECK (
    state NOT IN ('ASSIGNED', 'INCLUDED') OR nonce IS NOT NULL),
  CONSTRAINT submission_finalized_at CHECK ((state = 'FINALIZED') = (finalized_at IS NOT NULL)),
  CONSTRAINT submission_confirmed_at CHECK (confirmed_at IS NULL OR state = 'FINALIZED'),
  CONSTRAINT submission_reason CHECK ((state IN ('QUARANTINED', 'ABORTED')) = (reason IS NOT NULL)),
  -- One row that the program can't parse would stop all rows that are read with it.
  CONSTRAINT submission_epoch CHECK (trustee_epoch BETWEEN 1 AND 9007199254740991),
  CONSTRAINT submission_times CHECK (
    isfinite(queued_at) AND isfinite(finalized_at) AND isfinite(confirmed_at))
);

CREATE INDEX submission_queued ON submission (chain_id, seq) WHERE state = 'QUEUED';
CREATE INDEX submission_certified ON submission (certificate, seq) WHERE state = 'CERTIFIED';
CREATE INDEX submission_unconfirmed ON submission (finalized_at, seq)
  WHERE state = 'FINALIZED' AND confirmed_at IS NULL;
CREATE INDEX submission_of_slot ON submission (chain_id, sender, nonce) WHERE nonce IS NOT NULL;
-- For pages of one state in the order of arrival, and for counting the states that are few.
CREATE INDEX submission_state ON submission (state, seq);
CREATE INDEX submission_confirmed ON submission (confirmed_at, tx_id)
  WHERE confirmed_at IS NOT NULL;

-- The moves of the core's state machine. A test compares every pair.
CREATE FUNCTION submission_may_move(from_state text, to_state text) RETURNS boolean
  LANGUAGE sql IMMUTABLE PARALLEL SAFE
  AS $$
    SELECT from_state = to_state OR (from_state, to_state) IN (
      ('QUEUED', 'CERTIFIED'), ('QUEUED', 'FINALIZED'), ('QUEUED', 'ABORTED'), ('QUEUED', 'QUARANTINED'),
      ('CERTIFIED', 'ASSIGNED'), ('CERTIFIED', 'QUEUED'), ('CERTIFIED', 'FINALIZED'), ('CERTIFIED', 'QUARANTINED'),
      ('ASSIGNED', 'INCLUDED'), ('ASSIGNED', 'CERTIFIED'), ('ASSIGNED', 'FINALIZED'), ('ASSIGNED', 'QUARANTINED'),
      ('INCLUDED', 'FINALIZED'), ('INCLUDED', 'ASSIGNED'), ('INCLUDED', 'CERTIFIED'), ('INCLUDED', 'QUARANTINED'),
      ('QUARANTINED', 'QUEUED'))
  $$;

CREATE FUNCTION guard_submission() RETURNS trigger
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

-- Also a row that somebody typed gets a nonce only with a certificate for its value.
-- Once a statement: each row would parse the whole certificate again.
CREATE FUNCTION guard_certified() RETURNS trigger
  LANGUAGE plpgsql SET search_path FROM CURRENT
  AS $$
  DECLARE
    stranger record;
  BEGIN
    FOR stranger IN
      SELECT certificate, tx_id, value::text FROM changed WHERE state = 'CERTIFIED'
      EXCEPT SELECT c.id, item ->> 0, item ->> 1
      FROM (SELECT DISTINCT certificate AS id FROM changed WHERE state = 'CERTIFIED') named,
        -- OFFSET keeps the planner from parsing other certificates.
        LATERAL (SELECT id, body FROM certificate WHERE id = named.id OFFSET 0) c,
        json_array_elements(c.body -> 'items') AS item
      WHERE c.body ->> 'kind' = 'results'
    LOOP
      RAISE EXCEPTION 'submission % with value % is not in the certificate',
        stranger.tx_id, stranger.value USING ERRCODE = 'QU002';
    END LOOP;
    RETURN NULL;
  END
  $$;

CREATE FUNCTION record_former_slot() RETURNS trigger
  LANGUAGE plpgsql SET search_path FROM CURRENT
  AS $$
  BEGIN
    INSERT INTO submission_former_slot (tx_id, chain_id, sender, nonce)
      VALUES (OLD.tx_id, OLD.chain_id, OLD.sender, OLD.nonce);
    RETURN NULL;
  END
  $$;

CREATE TRIGGER guard BEFORE INSERT OR UPDATE OR DELETE ON submission
  FOR EACH ROW EXECUTE FUNCTION guard_submission();
CREATE TRIGGER certified AFTER UPDATE ON submission
  REFERENCING NEW TABLE AS changed EXECUTE FUNCTION guard_certified();
CREATE TRIGGER no_truncate BEFORE TRUNCATE ON submission EXECUTE FUNCTION refuse_change();
CREATE TRIGGER former_slot AFTER UPDATE ON submission
  FOR EACH ROW WHEN (OLD.nonce IS NOT NULL AND NEW.nonce IS NULL)
  EXECUTE FUNCTION record_former_slot();

-- Slots that a submission had and left. The one it has stands in its own row, so this
-- gets a row only when something went wrong. Written by a trigger, so that none is forgotten.
CREATE TABLE submission_former_slot (
  tx_id text NOT NULL,
  chain_id u64 NOT NULL,
  sender bytea NOT NULL,
  nonce u64 NOT NULL,
  left_at timestamptz NOT NULL DEFAULT now(),
  PRIMARY KEY (tx_id, chain_id, sender, nonce)
);

CREATE TRIGGER append_only BEFORE UPDATE OR DELETE OR TRUNCATE ON submission_former_slot
  EXECUTE FUNCTION refuse_change();

-- Confirmed submissions that retention has moved out of the way. Their tombstones stay.
CREATE TABLE submission_archive (
  LIKE submission INCLUDING CONSTRAINTS,
  archived_at timestamptz NOT NULL DEFAULT now(),
  PRIMARY KEY (tx_id),
  UNIQUE (key),
  CONSTRAINT submission_archive_confirmed CHECK (state = 'FINALIZED' AND confirmed_at IS NOT NULL)
);

CREATE TRIGGER append_only BEFORE UPDATE OR DELETE OR TRUNCATE ON submission_archive
  EXECUTE FUNCTION refuse_change();

-- What people decided, and every freeze.
CREATE TABLE operator_log (
  id bigint GENERATED ALWAYS AS IDENTITY PRIMARY KEY,
  at timestamptz NOT NULL DEFAULT now(),
  action text NOT NULL CHECK (action IN ('RELEASE', 'UNFREEZE', 'FREEZE', 'LOWER')),
  -- A transaction id, or chain/address of a sender.
  subject text NOT NULL,
  -- NULL: a program did it, which can only freeze.
  by text CHECK (by IS NOT NULL OR action = 'FREEZE'),
  reason text NOT NULL
);

CREATE TRIGGER append_only BEFORE UPDATE OR DELETE OR TRUNCATE ON operator_log
  EXECUTE FUNCTION refuse_change();

-- =================================================================================================
-- History: what the projector copies from etcd, and the reputations that follow
-- =================================================================================================

-- How far the projector has come. It is written in the same transaction as the rows.
-- An etcd that was restored from a snapshot is another one: its revisions begin again at an older
-- number and mean other changes. So the position names its etcd, and revisions in these tables are
-- etcd's own plus an offset. Rows from a later etcd are then always later.
CREATE TABLE projector_position (
  -- One row for ever: the primary key is a constant.
  only_row boolean PRIMARY KEY DEFAULT true CHECK (only_row),
  -- The last etcd revision recorded; NULL before the first batch.
  revision bigint CHECK (revision >= 0),
  updated_at timestamptz NOT NULL DEFAULT now(),
  -- The etcd cluster's id; NULL before the first start. A restore puts its own reason here.
  lineage_id text,
  restarts integer NOT NULL DEFAULT 0 CHECK (restarts >= 0),
  revision_offset bigint NOT NULL DEFAULT 0 CHECK (revision_offset >= 0)
);

INSERT INTO projector_position (revision) VALUES (NULL);

CREATE FUNCTION guard_projector_position() RETURNS trigger
  LANGUAGE plpgsql
  AS $$
  BEGIN
    IF TG_OP = 'DELETE' THEN
      RAISE EXCEPTION 'the projector position is never deleted' USING ERRCODE = 'QU002';
    END IF;
    IF NEW.revision IS NULL AND OLD.revision IS NOT NULL OR NEW.revision < OLD.revision THEN
      RAISE EXCEPTION 'the projector position never goes back' USING ERRCODE = 'QU001';
    END IF;
    IF NEW.revision_offset < OLD.revision_offset OR NEW.restarts < OLD.restarts THEN
      RAISE EXCEPTION 'the lineage of history never goes back' USING ERRCODE = 'QU001';
    END IF;
    RETURN NEW;
  END
  $$;

CREATE TRIGGER guard BEFORE UPDATE OR DELETE ON projector_position
  FOR EACH ROW EXECUTE FUNCTION guard_projector_position();
CREATE TRIGGER no_truncate BEFORE TRUNCATE ON projector_position EXECUTE FUNCTION refuse_change();

-- Each time that history began again.
CREATE TABLE history_restart (
  id bigint GENERATED ALWAYS AS IDENTITY PRIMARY KEY,
  at timestamptz NOT NULL DEFAULT now(),
  from_lineage text,
  to_lineage text NOT NULL,
  -- How far it had come, in revisions of this schema: from there on is the other etcd.
  revision_offset bigint NOT NULL,
  reason text NOT NULL
);

CREATE TRIGGER append_only BEFORE UPDATE OR DELETE OR TRUNCATE ON history_restart
  EXECUTE FUNCTION refuse_change();

-- What an earlier etcd had said and a later one says otherwise. The earlier word
-- stands; two votes of one trustee are the proof of a double vote.
CREATE TABLE history_contradiction (
  id bigint GENERATED ALWAYS AS IDENTITY PRIMARY KEY,
  at timestamptz NOT NULL DEFAULT now(),
  kind text NOT NULL CHECK (kind IN ('transaction', 'vote')),
  tx_id text NOT NULL,
  node_id text NOT NULL DEFAULT '',
  recorded jsonb NOT NULL,
  found jsonb NOT NULL,
  -- The same again adds nothing. A digest, for a proof may be longer than an index takes.
  found_md5 text GENERATED ALWAYS AS (md5(found::text)) STORED,
  revision bigint NOT NULL,
  UNIQUE (kind, tx_id, node_id, found_md5)
);

CREATE TRIGGER append_only BEFORE UPDATE OR DELETE OR TRUNCATE ON history_contradiction
  EXECUTE FUNCTION refuse_change();

-- A vote key is written once in etcd, so a row here is never changed. Retention may remove old ones.
CREATE TABLE vote_history (
  tx_id text NOT NULL,
  node_id text NOT NULL,
  peer_id text NOT NULL,
  epoch bigint NOT NULL,
  value u64 NOT NULL,
  signature bytea NOT NULL,
  proof jsonb NOT NULL,
  issued_at timestamptz NOT NULL,
  revision bigint NOT NULL,
  received_at timestamptz NOT NULL DEFAULT now(),
  PRIMARY KEY (tx_id, node_id)
);

CREATE INDEX vote_history_received_at ON vote_history (received_at);
CREATE INDEX vote_history_peer_id ON vote_history (peer_id);

CREATE TRIGGER write_once BEFORE UPDATE ON vote_history
  FOR EACH ROW EXECUTE FUNCTION refuse_change();

-- Where old votes go when they are not just deleted. The operator's to dump and empty:
-- nothing reads it, and a vote may be in it twice.
CREATE TABLE vote_history_archive (
  LIKE vote_history,
  archived_at timestamptz NOT NULL DEFAULT now()
);

CREATE TRIGGER write_once BEFORE UPDATE ON vote_history_archive
  FOR EACH ROW EXECUTE FUNCTION refuse_change();

-- The newest record of each transaction. Rows stay for ever.
CREATE TABLE transaction_history (
  tx_id text PRIMARY KEY,
  status text NOT NULL,
  reason text,
  value u64,
  epoch bigint NOT NULL,
  opened_at timestamptz NOT NULL,
  record jsonb NOT NULL,
  revision bigint NOT NULL,
  -- The revision at which it was first seen decided: good conduct is counted then, once.
  decided_revision bigint,
  -- The rest is for retention.
  -- When history first saw it CONFIRMED or ABORTED_BYZANTINE, by this server's clock:
  -- never before it was so, and no other clock can make it older.
  settled_at timestamptz,
  -- When history took its newest record, by the same clock. NULL after it left the tally
  -- undecided, because too few voted on it.
  recorded_at timestamptz DEFAULT now(),
  -- When the tally was found to hold no votes of it, and nothing but its decision.
  votes_purged_at timestamptz,
  purged_at timestamptz,
  CONSTRAINT transaction_history_purged CHECK (
    (votes_purged_at IS NULL OR settled_at IS NOT NULL)
    AND (purged_at IS NULL OR votes_purged_at IS NOT NULL))
);

CREATE INDEX transaction_history_status ON transaction_history (status);
CREATE INDEX transaction_history_votes_due ON transaction_history (settled_at, tx_id)
  WHERE votes_purged_at IS NULL AND settled_at IS NOT NULL;
CREATE INDEX transaction_history_records_due ON transaction_history (settled_at, tx_id)
  WHERE purged_at IS NULL AND settled_at IS NOT NULL;
CREATE INDEX transaction_history_waiting ON transaction_history (tx_id)
  WHERE status = 'COLLECTING' AND recorded_at IS NOT NULL;

CREATE FUNCTION note_settled() RETURNS trigger
  LANGUAGE plpgsql
  AS $$
  BEGIN
    NEW.settled_at := now();
    RETURN NEW;
  END
  $$;

CREATE TRIGGER settled BEFORE INSERT OR UPDATE ON transaction_history
  FOR EACH ROW
  WHEN (NEW.settled_at IS NULL AND NEW.status IN ('CONFIRMED', 'ABORTED_BYZANTINE'))
  EXECUTE FUNCTION note_settled();

-- Evidence is never rewritten and never removed.
CREATE TABLE byzantine_violations (
  id bigserial PRIMARY KEY,
  peer_id text NOT NULL,
  node_id text,
  tx_id text NOT NULL,
  violation_type text NOT NULL CHECK (violation_type IN (
    'DOUBLE_VOTING', 'MINORITY_VOTE', 'INVALID_SIGNATURE', 'SILENT_FAILURE')),
  grade text NOT NULL CHECK (grade IN ('PROOF', 'OPINION')),
  evidence_json jsonb NOT NULL,
  detected_at timestamptz NOT NULL DEFAULT now(),
  revision bigint NOT NULL,
  -- False: the projector verified the evidence and it does not hold, or could not be
  -- verified at all. Such a row is the trace of a forger, and lowers no score.
  verified boolean NOT NULL DEFAULT true,
  UNIQUE (tx_id, peer_id, violation_type)
);

CREATE INDEX byzantine_violations_peer_id ON byzantine_violations (peer_id);
CREATE INDEX byzantine_violations_detected_at ON byzantine_violations (detected_at);

CREATE TRIGGER append_only BEFORE UPDATE OR DELETE OR TRUNCATE ON byzantine_violations
  EXECUTE FUNCTION refuse_change();

CREATE TABLE banned_peers (
  peer_id text PRIMARY KEY,
  node_id text,
  reason text NOT NULL,
  grade text NOT NULL CHECK (grade IN ('PROOF', 'OPINION')),
  banned_at timestamptz NOT NULL,
  revision bigint NOT NULL,
  evidence_json jsonb,
  -- The only charter under which a ban for a minority vote holds. NULL: for ever.
  epoch bigint
);

-- A node's signed word that it did not take a vote. Sequences begin anew with each run of a node.
CREATE TABLE discard_receipts (
  id bigint GENERATED ALWAYS AS IDENTITY PRIMARY KEY,
  receipt jsonb NOT NULL,
  revision bigint NOT NULL,
  -- For searching.
  tx_id text GENERATED ALWAYS AS (receipt ->> 'txId') STORED,
  author text GENERATED ALWAYS AS (receipt ->> 'author') STORED
);

CREATE UNIQUE INDEX discard_receipts_place ON discard_receipts
  ((receipt ->> 'nodeId'), (receipt ->> 'runStartedAtMs'), (receipt ->> 'sequence'));
CREATE INDEX discard_receipts_author ON discard_receipts (author, id);
CREATE INDEX discard_receipts_tx_id ON discard_receipts (tx_id) WHERE tx_id IS NOT NULL;

CREATE TRIGGER append_only BEFORE UPDATE OR DELETE OR TRUNCATE ON discard_receipts
  EXECUTE FUNCTION refuse_change();

-- The score is 1 - penalty, and the penalty decays from penalty_at on. Once a violation is proven
-- the score is 0 for ever. reputation_score is the score as it was at penalty_at, for SQL and for
-- the spec. The core computes the present one, and nothing here repeats its formula.
CREATE TABLE node_reputation (
  peer_id text PRIMARY KEY,
  node_id text,
  reputation_score double precision NOT NULL DEFAULT 1.0
    CHECK (reputation_score >= 0.0 AND reputation_score <= 1.0),
  total_votes bigint NOT NULL DEFAULT 0,
  violations_count integer NOT NULL DEFAULT 0,
  -- When its newest vote was issued; for a peer that never voted, when it was first noticed.
  last_seen timestamptz NOT NULL DEFAULT now(),
  penalty double precision NOT NULL DEFAULT 0.0 CHECK (penalty >= 0.0 AND penalty <= 1.0),
  penalty_at timestamptz NOT NULL DEFAULT 'epoch',
  proven boolean NOT NULL DEFAULT false
);

CREATE INDEX node_reputation_score ON node_reputation (reputation_score);

-- =================================================================================================
-- The ledger (docs/LEDGER.md). It has no guards: its tree shows every change, and trustees have copies
-- =================================================================================================

-- One row. Its lock lets one writer append at a time. NULL while the ledger is empty.
CREATE TABLE ledger_head (
  only_row boolean PRIMARY KEY DEFAULT true CHECK (only_row),
  head json
);

INSERT INTO ledger_head (head) VALUES (NULL);

-- A tile is its parts joined. Each append adds one, so no byte is written twice.
CREATE TABLE ledger_tile (
  -- The full tile's path, as in 2027/tile/entries/000.
  path text NOT NULL,
  -- The number of the part's first item within the tile.
  first smallint NOT NULL,
  bytes bytea NOT NULL,
  PRIMARY KEY (path, first)
);

-- Hashes and signatures do not compress.
ALTER TABLE ledger_tile ALTER bytes SET STORAGE EXTERNAL;

-- The certified checkpoint, the policy and the manifest.
CREATE TABLE ledger_document (path text PRIMARY KEY, body text NOT NULL);

-- Results that the ledger has decided, and does not call final yet.
CREATE TABLE ledger_due (
  tx_id text PRIMARY KEY,
  value u64 NOT NULL,
  decided_at timestamptz NOT NULL DEFAULT now()
);

-- =================================================================================================
-- Backups
-- =================================================================================================

-- Each backup that was whole and verified. Backups are kept elsewhere, so an alert on their age
-- needs this table. A restored database knows the backups before its own.
CREATE TABLE backup_made (
  id bigint GENERATED ALWAYS AS IDENTITY PRIMARY KEY,
  -- What is newer than this is not in it. By this server's own clock, as all ages are.
  taken_at timestamptz NOT NULL,
  finished_at timestamptz NOT NULL DEFAULT now(),
  tool text NOT NULL,
  -- As its maker named it, on its maker's machine.
  directory text NOT NULL CHECK (length(directory) <= 4096),
  bytes bigint NOT NULL CHECK (bytes >= 0),
  CHECK (taken_at <= finished_at)
);

CREATE INDEX backup_made_taken_at ON backup_made (taken_at);

CREATE TRIGGER append_only BEFORE UPDATE OR DELETE OR TRUNCATE ON backup_made
  EXECUTE FUNCTION refuse_change();

-- =================================================================================================
-- Views for people, with three states. The program does not read them.
-- =================================================================================================

-- A nonce that is only reserved has submitted nothing.
CREATE VIEW blockchain_submissions AS
  SELECT
    s.tx_id,
    s.value,
    CASE s.state
      WHEN 'FINALIZED' THEN 'CONFIRMED'
      WHEN 'ABORTED' THEN 'ABORTED_BYZANTINE'
      ELSE 'PENDING'
    END AS state,
    s.nonce,
    -- While it is pending, the transaction that is mined or was signed last.
    CASE s.state
      WHEN 'FINALIZED' THEN s.finalized_tx
      ELSE COALESCE(l.receipt_hash, newest.hash)
    END AS tx_hash,
    CASE WHEN l.state <> 'RESERVED' THEN l.created_at END AS submitted_at,
    s.finalized_at AS confirmed_at,
    CASE s.state WHEN 'FINALIZED' THEN s.finalized_block ELSE l.block_number END AS block_number
  FROM submission s
  LEFT JOIN slot l
    ON l.chain_id = s.chain_id AND l.sender = s.sender AND l.nonce = s.nonce
  LEFT JOIN LATERAL (
    SELECT a.hash FROM attempt a
    WHERE a.chain_id = l.chain_id AND a.sender = l.sender AND a.nonce = l.nonce
    ORDER BY a.seq DESC LIMIT 1
  ) newest ON true
UNION ALL
  -- What was aborted never became a submission.
  SELECT t.tx_id, t.value, 'ABORTED_BYZANTINE', NULL, NULL, NULL, NULL, NULL
  FROM transaction_history t
  WHERE t.status = 'ABORTED_BYZANTINE'
    AND NOT EXISTS (SELECT 1 FROM submission s WHERE s.tx_id = t.tx_id);

-- The archive in the same words. submitted_at is known as long as the slot is kept.
CREATE VIEW blockchain_submissions_archive AS
  SELECT
    s.tx_id,
    s.value,
    'CONFIRMED' AS state,
    s.nonce,
    s.finalized_tx AS tx_hash,
    l.created_at AS submitted_at,
    s.finalized_at AS confirmed_at,
    s.finalized_block AS block_number
  FROM submission_archive s
  LEFT JOIN slot l
    ON l.chain_id = s.chain_id AND l.sender = s.sender AND l.nonce = s.nonce;
