// Code generated from packages/outbox/outbox.sql. DO NOT EDIT.

package outbox

func insertSQL(table string) string {
	return "INSERT INTO " + table + " (id, kind, name, variables, options) SELECT $1::text::uuid, $2::text, $3::text, $4::text::json, $5::text::json"
}
