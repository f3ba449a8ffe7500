// The broker stores only JSON objects. So the result of a run (an enqueued job) that is no object travels as {"value":
// result}, in all languages. The member "millrace:kind" says that it was wrapped, or that there was no result: see
// docs/reference/jobs.md.

package variables

import (
	"cmp"
	"encoding/json"
	"errors"
	"reflect"
	"strings"
)

const valueMember, kindMember = "value", "millrace:kind"

// ErrNoObject is the refusal of any other JSON value.
var ErrNoObject = errors.New("expected variables that are a JSON object, such as a struct or a map")

// EncodeRunResult wraps a result that encode refuses for being no object, and records its kind.
func EncodeRunResult(result any, encode func(any) (string, error)) (string, error) {
	text, err := encode(result)
	if errors.Is(err, ErrNoObject) {
		return encode(map[string]any{valueMember: result, kindMember: "value"})
	}
	if err == nil && text == "" {
		return Encode(map[string]any{kindMember: "nothing"})
	}
	return text, err
}

// EncodePlainResult is EncodeRunResult without "millrace:kind", for a run that an old release has started.
func EncodePlainResult(result any, encode func(any) (string, error)) (string, error) {
	text, err := encode(result)
	if errors.Is(err, ErrNoObject) {
		return encode(map[string]any{valueMember: result})
	}
	return text, err
}

// DecodeRunResult is Decode for what these two have written.
func DecodeRunResult(text string, target any) error {
	var members map[string]json.RawMessage
	if strings.Contains(text, kindMember) && Decode(text, &members) == nil {
		if kind := string(members[kindMember]); kind == `"nothing"` || kind == `"value"` {
			return Decode(cmp.Or(string(members[valueMember]), "null"), target)
		}
	}
	return decodeByType(text, target)
}

// decodeByType unwraps a result that lacks "millrace:kind", if the target takes no object.
func decodeByType(text string, target any) error {
	err := Decode(text, target)
	var members map[string]json.RawMessage
	if err == nil || Decode(text, &members) != nil {
		return err
	}
	if value := members[valueMember]; len(members) == 1 && len(value) > 0 && value[0] != '{' {
		return Decode(string(value), target)
	}
	// A nil slice or pointer is written as no result.
	if kind := reflect.Indirect(reflect.ValueOf(target)).Kind(); len(members) == 0 && (kind == reflect.Slice || kind == reflect.Pointer) {
		return Decode("null", target)
	}
	return err
}
