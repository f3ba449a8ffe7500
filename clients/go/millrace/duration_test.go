package millrace

import (
	"encoding/json"
	"os"
	"testing"
	"time"
)

func TestVariablesReadTheSharedDurations(t *testing.T) {
	var cases struct {
		Valid   map[string]int64
		Invalid []string
	}
	file, err := os.ReadFile("../../../proto/duration-cases.json")
	if err == nil {
		err = json.Unmarshal(file, &cases)
	}
	if err != nil {
		t.Fatal(err)
	}
	read := func(text string) (got time.Duration, err error) {
		t.Setenv("MILLRACE_DEADLINE", text)
		err = fillDuration(&got, -1, "MILLRACE_DEADLINE")
		return got, err
	}
	cases.Valid["250"] = 250
	for text, ms := range cases.Valid {
		if got, err := read(text); err != nil || got != time.Duration(ms)*time.Millisecond {
			t.Errorf("%q: expected %d ms, but got %v, %v", text, ms, got, err)
		}
	}
	for _, text := range cases.Invalid {
		if got, err := read(text); err == nil {
			t.Errorf("%q: expected an error, but got %v", text, got)
		}
	}
}
