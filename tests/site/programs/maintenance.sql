-- One round of DDL and VACUUM. It may have been cut off anywhere the last time.
DROP TABLE IF EXISTS staging;
CREATE TABLE staging AS SELECT generate_series(1, 100) AS item;
CREATE INDEX ON staging (item);
ALTER TABLE staging ADD note text;
DELETE FROM staging;
VACUUM (ANALYZE) staging, pgbench_branches, pgbench_tellers;
INSERT INTO maintained VALUES (now());
