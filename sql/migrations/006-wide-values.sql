-- Voted values of up to 256 bits. This script reads and rewrites no row.

-- A column changes to a domain without a rewrite only while the domain has neither a precision
-- nor a constraint. So the range comes last.
CREATE DOMAIN u256 AS numeric;

-- No column changes its type under a view. Our two views are made again, with their grants.
DO $$
DECLARE
  views regclass[] := '{blockchain_submissions,blockchain_submissions_archive}';
  definitions text;
  grants text;
  obstacle text;
BEGIN
  SELECT string_agg(format('CREATE VIEW %1$I AS %2$s ALTER VIEW %1$I OWNER TO %3$s;',
      relname, pg_get_viewdef(oid), relowner::regrole), ' ')
    INTO definitions FROM pg_class WHERE oid = ANY (views);
  SELECT string_agg(format('GRANT %s ON %I TO %s %s;', privilege_type, relname,
      CASE grantee WHEN 0 THEN 'PUBLIC' ELSE grantee::regrole::text END,
      CASE WHEN is_grantable THEN 'WITH GRANT OPTION' END), ' ')
    INTO grants FROM pg_class, aclexplode(relacl) WHERE oid = ANY (views);

  DROP VIEW blockchain_submissions, blockchain_submissions_archive;
  ALTER TABLE tombstone ALTER value TYPE u256;
  ALTER TABLE submission ALTER value TYPE u256;
  ALTER TABLE submission_archive ALTER value TYPE u256;
  ALTER TABLE vote_history ALTER value TYPE u256;
  ALTER TABLE vote_history_archive ALTER value TYPE u256;
  ALTER TABLE transaction_history ALTER value TYPE u256;
  ALTER TABLE ledger_due ALTER value TYPE u256;
  EXECUTE concat(definitions, grants);
EXCEPTION WHEN dependent_objects_still_exist OR feature_not_supported THEN
  GET STACKED DIAGNOSTICS obstacle = PG_EXCEPTION_DETAIL;
  RAISE EXCEPTION 'values can''t be widened while %. Drop that object, start again, and then recreate it',
    obstacle USING ERRCODE = SQLSTATE;
END
$$;

-- NOT VALID skips only the present rows, which were u64.
ALTER DOMAIN u256 ADD CONSTRAINT u256_range CHECK (
  VALUE >= 0 AND scale(VALUE) = 0
  AND VALUE <= 115792089237316195423570985008687907853269984665640564039457584007913129639935
) NOT VALID;
