// The marks and the warnings of a codec.

package codec

import (
	"bytes"
	"context"
	"log/slog"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"millrace.dev/clients/go/internal/variables"
	"millrace.dev/clients/go/millrace"
	"millrace.dev/clients/go/millracetest"
	"millrace.dev/clients/go/worker"
)

func codecIn(folder string) *Codec {
	encrypt := &Encrypt{Keys: FolderKeys{Path: folder}, Variables: []string{"iban"}, Subject: "customerId"}
	return must(New(Options{Offload: &Offload{Store: FolderStore{Path: folder}, Above: 100}, Encrypt: encrypt}))
}

func TestClientsAndWorkersMarkTheStores(t *testing.T) {
	folder, address := t.TempDir(), "grpc://"+millracetest.Start(t).Address
	client := must(millrace.New(millrace.Options{Addresses: []string{address}, Auth: millrace.NoAuth(), Codec: codecIn(folder)}))
	t.Cleanup(func() { client.Close() })
	w := worker.New(client, worker.Options{})
	w.Handle("mark", func(context.Context, *worker.Job) (any, error) { return claim{IBAN: iban, Scan: scan}, nil })
	serve(t, w)
	ctx, cancel := context.WithTimeout(t.Context(), 2*time.Minute)
	defer cancel()
	// A writer does not wait long for the identity, and asks again later.
	for isMarked := false; !isMarked; {
		run := must(client.Enqueue(ctx, millrace.EnqueueRequest{Type: "mark", Variables: claim{CustomerID: 17, IBAN: iban}}))
		check(client.Result(ctx, run.Key, nil))
		for _, mark := range must(filepath.Glob(filepath.Join(folder, ".cluster-*"))) {
			uses, end := string(filesBelow(folder)), `"clusterIdentity":"`+strings.TrimPrefix(filepath.Base(mark), ".cluster-")+`"}`
			isMarked = strings.Contains(uses, `{"subjectName":"customerId",`+end) && strings.Contains(uses, `"tenantId":"<default>",`+end)
		}
	}
}

func TestAPlainTextAndAnUnclearSubjectWarnOnce(t *testing.T) {
	var lines bytes.Buffer
	c := codecIn(t.TempDir())
	job := c.Open().(variables.JobSession)
	job.WriteFor(variables.Owner{JobLog: slog.New(slog.NewTextHandler(&lines, nil))})
	both := map[string]claim{"a": {CustomerID: 1, IBAN: iban}, "b": {CustomerID: 2, IBAN: iban}}
	must(job.DecodeJob(t.Context(), must(c.Encode(t.Context(), both)), []string{"a", "b"}))
	for range 2 {
		job.SealText("down", variables.MessageBytesMax)
		must(job.EncodeResult(t.Context(), "paid"))
	}
	if got := lines.String(); strings.Count(got, plainTextWarning) != 1 || strings.Count(got, unclearSubjectWarning) != 1 {
		t.Errorf("got %s", got)
	}
}
