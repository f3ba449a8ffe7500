// A result of a run that is no object travels as {"value": result}, in all languages.

package variables

import (
	"encoding/json"
	"errors"
	"reflect"
)

const valueMember = "value"

// ErrNoObject is the refusal of any other JSON value.
var ErrNoObject = errors.New("expected variables that are a JSON object, such as a struct or a map")

// EncodeRunResult wraps a result that encode refuses for being no object.
func EncodeRunResult(result any, encode func(any) (string, error)) (string, error) {
	text, err := encode(result)
	if errors.Is(err, ErrNoObject) {
		return encode(map[string]any{valueMember: result})
	}
	return text, err
}

// DecodeRunResult is Decode, but unwraps the result for a target that takes no object.
func DecodeRunResult(text string, target any) error {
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
