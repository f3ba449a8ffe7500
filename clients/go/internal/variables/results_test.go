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
		write := func(encode func(any, func(any) (string, error)) (string, error)) string {
			text, _ := encode(json.RawMessage(one.Result), Encode)
			return cmp.Or(text, "{}")
		}
		read := func(stored string) string {
			var result any
			if err := DecodeRunResult(stored, &result); err != nil {
				return err.Error()
			}
			text, _ := json.Marshal(result)
			return string(text)
		}
		got := [...]string{write(EncodeRunResult), write(EncodePlainResult), read(one.Recorded), read(one.Plain)}
		if want := [...]string{one.Recorded, one.Plain, one.Result, one.Plain}; got != want {
			t.Errorf("%s: expected %v, but got %v", one.Name, want, got)
		}
	}
}
