-- Additions to version 7 that an older release does not notice. They raise no version, so the
-- submitters can be rolled back. The script may be repeated, and reads and rewrites no row.

-- PostgreSQL refuses DELETE on a published table that has neither a key nor a replica identity.
-- Where the operator has given it one, that stays: a publication's list of columns may rely on it.
DO $$
DECLARE
  unidentified regclass;
BEGIN
  FOR unidentified IN
    SELECT oid FROM pg_class
    WHERE oid = ANY ('{frame_part,frame_part_archive,vote_history_archive}'::regclass[])
      AND relreplident = 'd'
      AND NOT EXISTS (SELECT FROM pg_index WHERE indrelid = pg_class.oid AND indisprimary)
  LOOP
    EXECUTE format('ALTER TABLE %s REPLICA IDENTITY FULL', unidentified);
  END LOOP;
END
$$;

-- BLAKE3 of up to 1,024 bytes, which is one chunk. Votes are hashed with it, and PostgreSQL lacks it.
CREATE OR REPLACE FUNCTION vote_hash(input bytea) RETURNS bytea
  LANGUAGE plpgsql IMMUTABLE STRICT
  AS $$
  DECLARE
    mask CONSTANT bigint := 4294967295;
    iv CONSTANT bigint[] :=
      '{1779033703,3144134277,1013904242,2773480762,1359893119,2600822924,528734635,1541459225}';
    -- The state's words that a round mixes, four at a time: the columns, and then the diagonals.
    mixed CONSTANT integer[] :=
      '{{1,5,9,13},{2,6,10,14},{3,7,11,15},{4,8,12,16},{1,6,11,16},{2,7,12,13},{3,8,9,14},{4,5,10,15}}';
    blocks CONSTANT integer := greatest(1, (length(input) + 63) / 64);
    chained bigint[] := iv;
    block bytea;
    flags bigint;
    m bigint[];
    v bigint[];
    a bigint; b bigint; c bigint; d bigint;
    digest bytea := '';
  BEGIN
    IF blocks > 16 THEN
      RAISE EXCEPTION 'vote_hash takes at most 1024 bytes' USING ERRCODE = 'program_limit_exceeded';
    END IF;
    FOR n IN 1..blocks LOOP
      block := substr(input, 64 * n - 63, 64);
      -- CHUNK_START is 1. CHUNK_END and ROOT are 2 and 8.
      flags := (n = 1)::integer + 10 * (n = blocks)::integer;
      v := chained || iv[1:4] || ARRAY[0, 0, length(block), flags];
      m := array_fill(0::bigint, '{16}');
      FOR i IN 0..length(block) - 1 LOOP
        m[i / 4 + 1] := m[i / 4 + 1] | (get_byte(block, i)::bigint << (8 * (i % 4)));
      END LOOP;
      FOR round IN 1..7 LOOP
        FOR g IN 1..8 LOOP
          a := v[mixed[g][1]]; b := v[mixed[g][2]]; c := v[mixed[g][3]]; d := v[mixed[g][4]];
          a := (a + b + m[2 * g - 1]) & mask;
          d := (((d # a) >> 16) | ((d # a) << 16)) & mask;
          c := (c + d) & mask;
          b := (((b # c) >> 12) | ((b # c) << 20)) & mask;
          a := (a + b + m[2 * g]) & mask;
          d := (((d # a) >> 8) | ((d # a) << 24)) & mask;
          c := (c + d) & mask;
          b := (((b # c) >> 7) | ((b # c) << 25)) & mask;
          v[mixed[g][1]] := a; v[mixed[g][2]] := b; v[mixed[g][3]] := c; v[mixed[g][4]] := d;
        END LOOP;
        m := ARRAY[m[3], m[7], m[4], m[11], m[8], m[1], m[5], m[14],
          m[2], m[12], m[13], m[6], m[10], m[15], m[16], m[9]];
      END LOOP;
      FOR i IN 1..8 LOOP
        chained[i] := v[i] # v[i + 8];
      END LOOP;
    END LOOP;
    FOR i IN 0..31 LOOP
      digest := digest || set_byte(decode('00', 'hex'), 0, ((chained[i / 4 + 1] >> (8 * (i % 4))) & 255)::integer);
    END LOOP;
    RETURN digest;
  END
  $$;

-- The signed bytes of a part's vote, counted from 0: `encodeVote` of packages/core.
CREATE OR REPLACE FUNCTION vote_leaf(part jsonb, place integer) RETURNS bytea
  LANGUAGE plpgsql IMMUTABLE STRICT
  AS $$
  DECLARE
    rest numeric := part -> 'values' ->> place;
    value bytea := '';
    field bytea;
    leaf bytea := '';
  BEGIN
    FOR i IN 1..(CASE WHEN rest < 18446744073709551616 THEN 8 ELSE 32 END) LOOP
      value := set_byte(decode('00', 'hex'), 0, mod(rest, 256)::integer) || value;
      rest := div(rest, 256);
    END LOOP;
    FOREACH field IN ARRAY ARRAY[
      convert_to('quorate/vote/v2', 'UTF8'),
      decode(substr(part ->> 'charter', 3), 'hex'),
      int8send((part ->> 'epoch')::bigint),
      convert_to(part -> 'txIds' ->> place, 'UTF8'),
      value,
      convert_to(part ->> 'nodeId', 'UTF8'),
      int8send((part -> 'issuedAtMs' ->> place)::bigint)
    ] LOOP
      leaf := leaf || int2send(length(field)::smallint) || field;
    END LOOP;
    RETURN leaf;
  END
  $$;

-- The Merkle tree over the frame's votes from `low` to before `high`: `partialTree` of packages/core.
-- `others` are the hashes of the part's multiproof that are still unused.
-- `path` leads from the vote at index `target` to `root`. It is NULL if that vote lies elsewhere.
CREATE OR REPLACE FUNCTION vote_subtree(
  part jsonb, indexes integer[], target integer, low integer, high integer,
  INOUT others bytea, OUT root bytea, OUT path bytea)
  LANGUAGE plpgsql IMMUTABLE STRICT SET search_path FROM CURRENT
  AS $$
  DECLARE
    split integer := 1;
    l record;
    r record;
  BEGIN
    IF NOT EXISTS (SELECT FROM unnest(indexes) AS index WHERE index >= low AND index < high) THEN
      root := substr(others, 1, 32);
      others := substr(others, 33);
    ELSIF high - low = 1 THEN
      root := vote_hash(decode('00', 'hex') || vote_leaf(part, array_position(indexes, low) - 1));
      path := CASE WHEN low = target THEN ''::bytea END;
    ELSE
      WHILE 2 * split < high - low LOOP
        split := 2 * split;
      END LOOP;
      l := vote_subtree(part, indexes, target, low, low + split, others);
      r := vote_subtree(part, indexes, target, low + split, high, l.others);
      others := r.others;
      root := vote_hash(decode('01', 'hex') || l.root || r.root);
      path := COALESCE(l.path || r.root, r.path || l.root);
    END IF;
  END
  $$;

-- A vote with a proof of its own, as release 0.1.0 stored each in vote_history.proof.
-- It hashes the vote's whole part, so it is for single votes, and not for a scan of the table.
CREATE OR REPLACE FUNCTION vote_proof(tx_id text, node_id text) RETURNS jsonb
  LANGUAGE sql STABLE STRICT SET search_path FROM CURRENT
  AS $$
  SELECT CASE WHEN v.proof ? 'path' THEN v.proof ELSE (
    SELECT v.proof || jsonb_build_object(
      'timestamp', to_char(v.issued_at AT TIME ZONE 'UTC', 'YYYY-MM-DD"T"HH24:MI:SS.MS"Z"'),
      'signature', translate(encode(v.signature, 'base64'), E'\n', ''),
      'peer_id', v.peer_id,
      'leaf', translate(encode(vote_leaf(part, array_position(indexes, target) - 1), 'base64'), E'\n', ''),
      'size', part -> 'size',
      'path', translate(encode(tree.path, 'base64'), E'\n', ''))
    FROM (
      SELECT part, (v.proof ->> 'index')::integer AS target,
        ARRAY(SELECT jsonb_array_elements_text(part -> 'indexes')::integer) AS indexes
      FROM frame_part f
      -- The part that was stored with the vote. Another one with this signature may be forged.
      WHERE f.signature = v.signature AND f.revision = v.revision AND part -> 'txIds' ? v.tx_id
        AND part ->> 'nodeId' = v.node_id AND part -> 'indexes' @> (v.proof -> 'index')
      LIMIT 1
    ) AS own, vote_subtree(
      part, indexes, target, 0, (part ->> 'size')::integer, decode(part ->> 'path', 'base64')) AS tree
  ) END
  FROM vote_history v WHERE v.tx_id = $1 AND v.node_id = $2
  $$;

-- An administrator who runs this script would own them.
DO $$
BEGIN
  EXECUTE (
    SELECT string_agg(format('ALTER FUNCTION %s OWNER TO %s;', f, relowner::regrole), ' ')
    FROM pg_class, unnest('{vote_hash,vote_leaf,vote_subtree,vote_proof}'::regproc[]) AS named (id),
      LATERAL (SELECT id::oid::regprocedure) AS signed (f)
    WHERE oid = 'schema_version'::regclass);
END
$$;
