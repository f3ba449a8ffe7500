package worker

import (
	"maps"
	"testing"

	"millrace.dev/clients/go/gatewaypb"
)

func TestHeadersOfTheBrokerAreHidden(t *testing.T) {
	const text = `{"millrace:jobId":"7","millrace:attempt":"2","millrace:backoff":"1-2","millrace:journal":"","millrace:own":"x"}`
	job, err := read(&gatewaypb.ActivatedJob{CustomHeaders: text}, nil)
	if err != nil {
		t.Fatal(err)
	}
	if job.ID() != "7" || !maps.Equal(job.Headers, map[string]string{"millrace:own": "x"}) {
		t.Fatalf("got the id %s and the headers %v", job.ID(), job.Headers)
	}
}
