package variables

import (
	"cmp"
	"encoding/json"
	"errors"
	"os"
	"testing"
)

func TestSharedResultCases(t *testing.T) {
	var file struct {
		Cases []struct{ Name, Result, Recorded, Plain string }
	}
	text, err := os.ReadFile("../../../../proto/result-cases.json")
	if err := errors.Join(err, json.Unmarshal(text, &file)); err != nil || len(file.Cases) == 0 {
		t.Fatal(err)
	}
	for _, one := range file.Cases {
		write := func(edition int) string {
			text, _ := EncodeRunResult(json.RawMessage(one.Result), edition, Encode)
			return cmp.Or(text, "{}")
		}
		read := func(stored string, edition int) string {
			var result any
			if err := DecodeRunResult(stored, edition, &result); err != nil {
				return err.Error()
			}
			text, _ := json.Marshal(result)
			return string(text)
		}
		got := [...]string{write(2027), write(0), read(one.Recorded, 2027), read(one.Recorded, 0), read(one.Plain, 2027)}
		if want := [...]string{one.Recorded, one.Plain, one.Result, one.Plain, one.Plain}; got != want {
			t.Errorf("%s: expected %v, but got %v", one.Name, want, got)
		}
	}
}
