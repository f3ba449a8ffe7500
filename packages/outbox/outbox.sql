-- The statements of the outbox, for all languages. `npm run generate -- clients --calls-only` writes their copies.
--
-- A word in braces is filled in by the caller. Parameters are texts, which pass through every driver and mode of PgBouncer. Drivers
-- rewrite them, so each is used once and in order, and no statement has a percent sign or a question mark.

-- name: schema
CREATE TABLE IF NOT EXISTS {table} (
  id uuid PRIMARY KEY DEFAULT gen_random_uuid(),
  kind text NOT NULL CHECK (kind IN ('job', 'instance', 'message')),
  name text NOT NULL,
  variables json NOT NULL DEFAULT '{}',
  options json NOT NULL DEFAULT '{}',
  created_at timestamptz NOT NULL DEFAULT clock_timestamp(),
  due_at timestamptz NOT NULL DEFAULT clock_timestamp(),
  tries integer NOT NULL DEFAULT 0,
  unsure_since timestamptz,
  error text,
  failed_at timestamptz
);
CREATE INDEX IF NOT EXISTS {index} ON {table} (due_at) WHERE failed_at IS NULL;

-- name: insert
-- A caller can add a WHERE.
INSERT INTO {table} (id, kind, name, variables, options) SELECT $1::text::uuid, $2::text, $3::text, $4::text::json, $5::text::json

-- name: claim
-- Takes rows for a lease. It commits before they are sent, so the next relay knows that they may have taken effect.
WITH ordered AS (
  -- Rows of one sequence, and rows with a rule for one id, form a line. PostgreSQL reads the table for this only if such a row is due.
  SELECT id, created_at, coalesce(CASE
    -- The JSON operators fail for an escape that the database cannot store, and one such row would stop all others.
    WHEN strpos(options::text, '\u') = 0 OR (getdatabaseencoding() = 'UTF8'
      AND regexp_replace(options::text, '\\\\|\\ud[89ab]..\\ud[c-f]..', '', 'gi') !~* '\\u(0000|d[89a-f])')
    THEN coalesce('sequence ' || (options ->> 'sequence'), to_json(name)::text || (options ->> 'id'))
    ELSE substring(options::text FROM '"sequence"\s*:\s*"[^"]*') END, id::text) COLLATE "C" AS line
  FROM {table} WHERE failed_at IS NULL AND options::text ~ '"(sequence|ifExists)"'
), due AS MATERIALIZED (
  -- A job that a relay of an earlier release has tried has no lasting request id. Those relays refuse unknown options, and the
  -- table needs no migration. So a claim marks its try in the blanks behind the options: a claim of theirs makes that mark outdated.
  SELECT id, unsure_since,
    kind = 'job' AND (unsure_since IS NULL OR right(options::text, 32) = translate(tries::bit(32)::text, '01', E' \t')) AS marked
  FROM {table}
  WHERE failed_at IS NULL AND due_at <= now() AND (options::text !~ '"(sequence|ifExists)"'
    OR id IN (SELECT DISTINCT ON (line) id FROM ordered ORDER BY line, created_at, id))
  ORDER BY due_at LIMIT {rowsMax} FOR UPDATE SKIP LOCKED
), claimed AS (
  UPDATE {table} AS t
  SET tries = t.tries + 1, due_at = now() + {leaseMs} * interval '1 ms', unsure_since = coalesce(t.unsure_since, now()),
    options = (rtrim(t.options::text, E' \t') || CASE WHEN marked THEN translate((t.tries + 1)::bit(32)::text, '01', E' \t') ELSE '' END)::json
  FROM due WHERE t.id = due.id RETURNING t.*, due.unsure_since AS earlier, due.marked AS lasting
)
-- Drivers can be set to rename columns that have an underscore.
SELECT id::text, kind, name, variables::text, options::text, tries,
  (extract(epoch FROM now() - created_at) * 1000)::float8 AS age,
  (extract(epoch FROM now() - earlier) * 1000)::float8 AS unsure, lasting::integer
FROM claimed ORDER BY created_at

-- name: unmark
-- For claimed jobs that will be sent without a lasting request id after all.
UPDATE {table} SET options = rtrim(options::text, E' \t')::json WHERE id = ANY ($1::text::uuid[])

-- name: settle
-- Deletes the rows that have taken effect, and notes the failures. `tries` tells whether another relay has claimed a row since.
WITH done AS (DELETE FROM {table} WHERE id = ANY ($1::text::uuid[]))
UPDATE {table} AS t SET error = f.error, due_at = now() + f.wait_ms * interval '1 ms',
  failed_at = CASE WHEN f.is_final THEN now() END, unsure_since = CASE WHEN NOT f.is_unwritten THEN t.unsure_since END
FROM json_to_recordset($2::text::json) AS f (id uuid, tries integer, error text, is_final boolean, is_unwritten boolean, wait_ms float8)
WHERE t.id = f.id AND t.tries = f.tries
