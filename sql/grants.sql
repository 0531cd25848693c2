-- Optional: separate database roles, for whoever runs psql as the owner of the
-- schema. Nothing depends on it; what is append-only is kept so by triggers, also
-- from the owner. Run it after the first start, a migration and a restore:
--
--   psql "$URL" -v schema=quorate_main -v submitter=quorate_submitter \
--     -v projector=quorate_projector -v reader=quorate_reader -f grants.sql
--
-- The three roles must exist.

GRANT USAGE ON SCHEMA :"schema" TO :"submitter", :"projector", :"reader";
GRANT SELECT ON ALL TABLES IN SCHEMA :"schema" TO :"submitter", :"projector", :"reader";

SET search_path TO :"schema";

GRANT INSERT, UPDATE ON sender, submission, slot, attempt TO :"submitter";
GRANT INSERT, UPDATE ON aborted TO :"submitter";
GRANT INSERT ON certificate, tombstone, slot_history, submission_former_slot TO :"submitter";
GRANT INSERT ON operator_log, submission_archive TO :"submitter";
-- Retention: the triggers let only what is final go.
GRANT DELETE ON submission, slot, attempt TO :"submitter";

GRANT UPDATE ON projector_position TO :"projector";
GRANT INSERT ON vote_history, frame_part, byzantine_violations, discard_receipts TO :"projector";
GRANT INSERT ON history_restart, history_contradiction TO :"projector";
GRANT INSERT, UPDATE ON banned_peers, transaction_history, node_reputation, absence TO :"projector";
GRANT UPDATE ON ledger_head TO :"projector";
GRANT INSERT ON ledger_tile TO :"projector";
GRANT INSERT, UPDATE ON ledger_document TO :"projector";
GRANT INSERT, DELETE ON ledger_due TO :"projector";
GRANT USAGE ON SEQUENCE byzantine_violations_id_seq TO :"projector";

-- The collector: old submissions leave through the archive, old votes for good or into theirs.
GRANT DELETE ON vote_history, frame_part TO :"submitter";
-- To lock rows takes this right. The triggers still refuse every update.
GRANT UPDATE (received_at) ON vote_history, frame_part TO :"submitter";
GRANT INSERT ON vote_history_archive, frame_part_archive TO :"submitter";
GRANT UPDATE (recorded_at, votes_purged_at, purged_at) ON transaction_history TO :"submitter";

-- Only with retention.deliveriesMs, remove the dashes before these two:
-- GRANT UPDATE (body) ON certificate TO :"submitter";
-- GRANT DELETE ON slot_history TO :"submitter";
-- And with retention.receiptsMs before this one:
-- GRANT DELETE ON discard_receipts TO :"submitter";

-- Backups are made with the submitter's configuration: its role says that there is one.
-- pg_dump reads the sequences too.
GRANT SELECT ON ALL SEQUENCES IN SCHEMA :"schema" TO :"submitter";
GRANT INSERT ON backup_made TO :"submitter";
