package outbox_test

import (
	"context"
	"crypto/rand"
	"database/sql"
	"encoding/json"
	"errors"
	"slices"
	"strings"
	"testing"
	"time"

	"millrace.dev/clients/go/codec"
	"millrace.dev/clients/go/millrace"
	"millrace.dev/clients/go/outbox"
)

// brokenTx fails each statement. The tests with PostgreSQL are in internal/application.
type brokenTx struct{ outbox.SQLTx }

func (brokenTx) ExecContext(context.Context, string, ...any) (sql.Result, error) {
	return nil, sql.ErrTxDone
}

func TestBadRowsAreRefusedBeforeTheStatement(t *testing.T) {
	box := outbox.SQL(brokenTx{})
	ten := slices.Repeat(millrace.Tags{"7 köln/a@b.org"}, 10)
	for _, request := range []millrace.EnqueueRequest{
		{Variables: 1}, {ID: "\xff"}, {ID: "a", Debounce: time.Second}, {KeepID: -1}, {KeepID: time.Minute}, {Delay: -time.Second},
		{ID: "a", Sequence: "s", IfExists: millrace.IfExistsAfter}, {IfExists: millrace.IfExistsFail}, {ID: "a", IfExists: "drop"}, {Queue: "a\n"},
		{Sequence: strings.Repeat("😀", 101)},
		{Tags: &millrace.Tags{"\n"}}, {Tags: &millrace.Tags{"\xff"}}, {Tags: &ten, Sequence: "s"}, {At: time.Unix(time.Now().UnixMilli(), 0)},
		{Options: millrace.JobOptions{Backoff: millrace.Backoff{From: time.Hour, To: time.Second}}},
		{Variables: json.RawMessage(`{"scan":{"millrace:codec":{"sha256":"00"}}}`)},
	} {
		request.Type = "mail"
		if _, err := box.Enqueue(t.Context(), request); !errors.Is(err, millrace.InvalidArgument) {
			t.Errorf("expected a refusal of %+v, but got %v", request, err)
		}
	}
	good := millrace.EnqueueRequest{Type: "mail", Tags: &ten, Options: millrace.JobOptions{OnExhausted: millrace.ExhaustedIncident}}
	if _, err := box.WithTable(`My "outbox"`).Enqueue(t.Context(), good); !errors.Is(err, millrace.InvalidArgument) {
		t.Errorf("expected a refusal of the table, but got %v", err)
	}
	if _, err := box.Enqueue(t.Context(), good); !errors.Is(err, sql.ErrTxDone) {
		t.Errorf("expected the error of the database, but got %v", err)
	}
}

func TestARowHoldsNoValueThatACodecOfTheProcessSeals(t *testing.T) {
	name, large := "iban"+rand.Text(), strings.Repeat("x", 500)
	options := codec.Options{
		Offload: &codec.Offload{Store: codec.FolderStore{Path: t.TempDir()}, Above: 400},
		Encrypt: &codec.Encrypt{Keys: codec.FolderKeys{Path: t.TempDir()}, Variables: []string{name}, Subject: "customerId"},
	}
	values, newErr := codec.New(options)
	tx := &recordingTx{}
	request := millrace.EnqueueRequest{Type: "pay", Variables: map[string]any{
		"customerId": 7, "payees": []any{map[string]string{name: "DE0212030000"}}, "scan": large,
	}}
	_, enqueueErr := outbox.SQL(tx).Enqueue(t.Context(), request)
	var opened struct{ Payees []map[string]string }
	if err := errors.Join(newErr, enqueueErr, values.Decode(t.Context(), tx.variables, &opened)); err != nil {
		t.Fatal(err)
	}
	if strings.Contains(tx.variables, "DE0212030000") || !strings.Contains(tx.variables, large) || opened.Payees[0][name] != "DE0212030000" {
		t.Errorf("got the row %s, which opens as %v", tx.variables, opened)
	}

	encoded := millrace.EnqueueRequest{Type: "pay", Variables: json.RawMessage(tx.variables)}
	_, newErr = codec.New(options)
	_, ofPlain := outbox.SQL(tx).Enqueue(t.Context(), request)
	_, ofEncoded := outbox.SQL(tx).Enqueue(t.Context(), encoded)
	if newErr != nil || !errors.Is(ofPlain, millrace.InvalidArgument) || ofEncoded != nil {
		t.Errorf("with two codecs, got %v, %v and %v", newErr, ofPlain, ofEncoded)
	}
}

func TestOverlongNamesAreRefused(t *testing.T) {
	box, id := outbox.SQL(brokenTx{}), strings.Repeat("😀", 128)
	expected := millrace.InvalidArgument
	_, ofType := box.Enqueue(t.Context(), millrace.EnqueueRequest{Type: strings.Repeat("m", 129)})
	_, ofID := box.Enqueue(t.Context(), millrace.EnqueueRequest{Type: "mail", ID: id + "a"})
	_, ofInstance := box.CreateInstance(t.Context(), millrace.CreateInstanceRequest{ProcessID: "order", BusinessID: id + "a"})
	_, ofLongest := box.Enqueue(t.Context(), millrace.EnqueueRequest{Type: strings.Repeat("m", 128), ID: id})
	if !errors.Is(ofType, expected) || !errors.Is(ofID, expected) || !errors.Is(ofInstance, expected) || !errors.Is(ofLongest, sql.ErrTxDone) {
		t.Errorf("got %v, %v, %v and %v", ofType, ofID, ofInstance, ofLongest)
	}
}

type recordingTx struct {
	outbox.SQLTx
	options   []any
	variables string
}

func (tx *recordingTx) ExecContext(_ context.Context, _ string, values ...any) (sql.Result, error) {
	tx.variables, _ = values[3].(string)
	tx.options = append(tx.options, values[len(values)-1])
	return nil, nil
}

func TestAnIDGoesWithASequence(t *testing.T) {
	tx := &recordingTx{}
	_, err := outbox.SQL(tx).Enqueue(t.Context(), millrace.EnqueueRequest{Type: "mail", ID: "a", Sequence: "s"})
	if err != nil || !slices.Equal(tx.options, []any{`{"id":"a","edition":2027,"sequence":"s"}`}) {
		t.Errorf("expected a row with both, but got %v, %v", tx.options, err)
	}
}

func TestARowSaysWhatFollowsTheLastAttempt(t *testing.T) {
	tx := &recordingTx{}
	write := func(box outbox.Outbox, end millrace.Exhausted) {
		if _, err := box.Enqueue(t.Context(), millrace.EnqueueRequest{Type: "mail", Options: millrace.JobOptions{OnExhausted: end}}); err != nil {
			t.Fatal(err)
		}
	}
	write(outbox.SQL(tx), 0)
	write(outbox.SQL(tx).WithEdition(2027), 0)
	write(outbox.SQL(tx), millrace.ExhaustedIncident)
	fails := `{"onExhausted":"fail","edition":2027}`
	if want := []any{fails, fails, `{"edition":2027}`}; !slices.Equal(tx.options, want) {
		t.Errorf("expected %v, but got %v", want, tx.options)
	}
}
