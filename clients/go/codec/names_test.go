// Which journals get sealed names, and the warnings of keys and marks.

package codec

import (
	"context"
	"io/fs"
	"log/slog"
	"strings"
	"testing"

	"millrace.dev/clients/go/internal/variables"
)

func TestOnlyANewJournalGetsSealedNames(t *testing.T) {
	c, vectors := withVectors(t)
	for hasJournal, expected := range map[bool]string{false: vectors.Alias, true: "Zoë"} {
		job := c.WithSealedTexts().Open().(variables.JobSession)
		must(job.DecodeJob(t.Context(), `{"customerId":17}`, nil))
		if hasJournal {
			job.ContinueJournal()
		}
		check(job.PrepareEntry(t.Context(), "Zoë"))
		if got := must(job.HideOpen(t.Context(), "Zoë", false)); got.Name != expected {
			t.Errorf("expected %s, but got %+v", expected, got)
		}
	}
}

func TestANameWithASealedValueGetsAnAlias(t *testing.T) {
	c, _ := withVectors(t)
	input, name := must(c.Encode(t.Context(), claim{CustomerID: 17, IBAN: iban})), "pay["+iban+"]"
	open := func() variables.JobSession {
		job := c.Open().(variables.JobSession)
		must(job.DecodeJob(t.Context(), input, nil))
		return job
	}
	plain := variables.Entry{Name: name, Value: "1"}
	hidden := must(open().HideStep(t.Context(), plain))
	if strings.Contains(hidden.Name+hidden.Value, iban) {
		t.Errorf("expected no sealed value in %+v", hidden)
	}
	// A stored journal may have the name in plain.
	for _, stored := range []variables.Entry{hidden, plain} {
		if got := must(open().Reveal(t.Context(), stored)); got != plain {
			t.Errorf("expected %+v, but got %+v", plain, got)
		}
	}
}

type deniedMarks struct{}

func (deniedMarks) Identity(context.Context) string { return "a" }

func (deniedMarks) Mark(context.Context, func(context.Context, string) error) error {
	return fs.ErrPermission
}

func TestAPlainKeyAndAFailedMarkWarn(t *testing.T) {
	c, _ := withVectors(t)
	var log strings.Builder
	call, values := c.Open().(variables.JobSession), claim{CustomerID: 17, IBAN: iban, Scan: make([]byte, 10_000)}
	call.WriteFor(variables.Owner{Cluster: deniedMarks{}, JobLog: slog.New(slog.NewTextHandler(&log, nil))})
	if call.CheckKeys(values, iban) == nil {
		t.Error("expected a refusal of the whole value")
	}
	for range 2 {
		check(call.CheckKeys(values, iban[:len(iban)-1]))
		must(call.Encode(t.Context(), values))
	}
	if strings.Count(log.String(), plainKeyWarning) != 1 || strings.Count(log.String(), noMarkWarning) != 1 {
		t.Errorf("expected each warning once, but got %s", log.String())
	}
}
