// Code generated from packages/outbox/outbox.sql. DO NOT EDIT.
package dev.millrace;

final class OutboxSql {
  private OutboxSql() {}

  static String schema(String table, String index) {
    return "CREATE TABLE IF NOT EXISTS "
        + table
        + " (\n"
        + "  id uuid PRIMARY KEY DEFAULT gen_random_uuid(),\n"
        + "  kind text NOT NULL CHECK (kind IN ('job', 'instance', 'message')),\n"
        + "  name text NOT NULL,\n"
        + "  variables json NOT NULL DEFAULT '{}',\n"
        + "  options json NOT NULL DEFAULT '{}',\n"
        + "  created_at timestamptz NOT NULL DEFAULT clock_timestamp(),\n"
        + "  due_at timestamptz NOT NULL DEFAULT clock_timestamp(),\n"
        + "  tries integer NOT NULL DEFAULT 0,\n"
        + "  unsure_since timestamptz,\n"
        + "  error text,\n"
        + "  failed_at timestamptz\n"
        + ");\n"
        + "CREATE INDEX IF NOT EXISTS "
        + index
        + " ON "
        + table
        + " (due_at) WHERE failed_at IS NULL;\n";
  }

  static String insert(String table) {
    return "INSERT INTO "
        + table
        + " (id, kind, name, variables, options) SELECT ?::text::uuid, ?::text, ?::text, ?::text::json, ?::text::json";
  }

}
