// Package outbox writes commands as rows of PostgreSQL, in the transaction of the caller. Each committed row takes effect once,
// and a rolled-back one never.
//
//	tx, err := db.BeginTx(ctx, nil)
//	...
//	_, err = outbox.SQL(tx).Enqueue(ctx, sendMail.Request(mail))
//	...
//	err = tx.Commit()
//
// The table, and the relay in TypeScript or Python that sends its rows, are described in docs/guide/outbox.md. The default tenant
// is that of the relay's client. If this process has created a codec, the variables that it names are sealed in the row.
package outbox

import (
	"cmp"
	"context"
	"database/sql"
	"encoding/json"
	"fmt"
	"regexp"
	"strings"
	"uuid"

	"millrace.dev/clients/go/internal/format"
	"millrace.dev/clients/go/internal/millis"
	"millrace.dev/clients/go/internal/rowseal"
	"millrace.dev/clients/go/internal/variables"
	"millrace.dev/clients/go/millrace"
)

// PostgreSQL cuts names at 63 bytes, and that of the index has 4 more.
var tableForm = regexp.MustCompile(`^([a-z_][a-z\d_]{0,62}\.)?[a-z_][a-z\d_]{0,58}$`)

// An Outbox belongs to one transaction. Each command inserts a row, and returns its id. It fails with millrace.InvalidArgument
// before any statement, or with the error of the codec or the database.
type Outbox struct {
	exec    func(ctx context.Context, statement string, values ...any) error
	table   string
	edition int
}

// A SQLTx is a transaction of database/sql, or of a library on top of it. Commit is never called: it keeps a pool from compiling.
type SQLTx interface {
	ExecContext(ctx context.Context, statement string, values ...any) (sql.Result, error)
	Commit() error
}

// A PgxTx is a pgx.Tx. Commit is never called: it keeps a pool or a connection from compiling.
type PgxTx[Tag any] interface {
	Exec(ctx context.Context, statement string, values ...any) (Tag, error)
	Commit(ctx context.Context) error
}

// SQL returns the outbox of a transaction of database/sql.
func SQL(tx SQLTx) Outbox { return over(tx.ExecContext) }

// Pgx returns the outbox of a transaction of pgx.
func Pgx[Tag any](tx PgxTx[Tag]) Outbox { return over(tx.Exec) }

func over[Result any](exec func(context.Context, string, ...any) (Result, error)) Outbox {
	return Outbox{table: "millrace_outbox", exec: func(ctx context.Context, statement string, values ...any) error {
		_, err := exec(ctx, statement, values...)
		return err
	}}
}

// WithTable returns a copy for another table, such as "app.outbox". Default: millrace_outbox.
func (o Outbox) WithTable(table string) Outbox {
	o.table = table
	return o
}

// WithEdition has no effect. The commands of the copy fail unless the year is 0 or 2027.
func (o Outbox) WithEdition(year int) Outbox {
	o.edition = year
	return o
}

// Enqueue writes a job. Its ID is by default that of the row, its Delay counts from this call, and KeepID is at least 10 minutes.
// It can have no Debounce.
func (o Outbox) Enqueue(ctx context.Context, request millrace.EnqueueRequest) (id string, err error) {
	// In a row, no choice means an incident, which is the default in a sequence.
	if request.Sequence == "" {
		request.Options.OnExhausted = cmp.Or(request.Options.OnExhausted, millrace.ExhaustedFail)
	}
	if err := checkJob(&request); err != nil {
		return "", err
	}
	return o.insert(ctx, "job", request.Type, request.Variables, jobOptions(&request))
}

// CreateInstance writes the start of a process, whose instance gets the tag "outbox:" + id. The request can have no
// ProcessDefinitionKey, Tags or RequestID.
func (o Outbox) CreateInstance(ctx context.Context, request millrace.CreateInstanceRequest) (id string, err error) {
	if request.ProcessDefinitionKey != 0 || len(request.Tags) > 0 || request.RequestID != "" {
		return "", invalid("expected an instance without ProcessDefinitionKey, Tags and RequestID, which a row cannot hold")
	}
	options := rowOptions{TenantID: request.TenantID, Version: request.Version, BusinessID: request.BusinessID}
	return o.insert(ctx, "instance", request.ProcessID, request.Variables, options)
}

// PublishMessage writes a message. Its MessageID is by default that of the row. Its TimeToLive is by default 24 hours, and at
// least 10 minutes. It can have no RequestID.
func (o Outbox) PublishMessage(ctx context.Context, request millrace.PublishMessageRequest) (id string, err error) {
	if request.RequestID != "" {
		return "", invalid("expected a message without a RequestID, which a row cannot hold. Use MessageID")
	}
	options := rowOptions{
		TenantID: request.TenantID, ID: request.MessageID, KeepMs: millis.Optional(request.TimeToLive), CorrelationKey: request.CorrelationKey,
	}
	return o.insert(ctx, "message", request.Name, request.Variables, options)
}

func (o Outbox) insert(ctx context.Context, kind, name string, values any, options rowOptions) (string, error) {
	text, valuesErr := variables.Encode(variables.InStandardForm(values))
	optionsText, optionsErr := variables.Encode(options)
	codec, codecErr := rowseal.CodecFor(text)
	switch err := cmp.Or(format.CheckEdition(o.edition), valuesErr, optionsErr, codecErr); {
	case err != nil:
		return "", invalid("%v", err)
	case !tableForm.MatchString(o.table):
		return "", invalid("expected a table such as millrace_outbox or app.outbox, in small letters, but got %q", o.table)
	case name == "":
		return "", invalid("expected the name of the %s, but it is empty", kind)
	case kind == "job" && (lengthOf(name) > jobTypeLengthMax || lengthOf(options.ID) > idLengthMax):
		return "", invalid("expected a job type of up to %d characters and an ID of up to %d", jobTypeLengthMax, idLengthMax)
	case lengthOf(options.BusinessID) > idLengthMax:
		return "", invalid("expected a BusinessID of up to %d characters", idLengthMax)
	case options.KeepMs != nil && *options.KeepMs < keepMin.Milliseconds():
		return "", invalid("expected the id to be kept for at least %s, to detect a repeat, but got %d ms", keepMin, *options.KeepMs)
	case strings.Contains(text, variables.EnvelopeMember) && strings.Contains(text, `"sha256":`):
		return "", invalid("expected no stored value in a row, where millrace sweep would not see it. Encode with a codec that only seals")
	}
	if codec != nil {
		if text, codecErr = codec.Open().Encode(ctx, json.RawMessage(text)); codecErr != nil {
			return "", fmt.Errorf("the %s %q was not written to the outbox: %w", kind, name, codecErr)
		}
	}
	statement := insertSQL(`"` + strings.Replace(o.table, ".", `"."`, 1) + `"`)
	id := uuid.NewV4().String()
	if err := o.exec(ctx, statement, id, kind, name, cmp.Or(text, "{}"), optionsText); err != nil {
		return "", fmt.Errorf("the %s %q was not written to the outbox: %w", kind, name, err)
	}
	return id, nil
}

func invalid(format string, values ...any) error {
	return &millrace.Error{Code: millrace.InvalidArgument, Reason: fmt.Sprintf(format, values...)}
}
