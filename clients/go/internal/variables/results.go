// A result of a run that is no object travels as {"value": result}, in all languages. Under the edition, a further member
// records that, or that there was no result: see docs/reference/jobs.md.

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

// EncodeRunResult wraps a result that encode refuses for being no object.
func EncodeRunResult(result any, edition int, encode func(any) (string, error)) (string, error) {
	text, err := encode(result)
	if errors.Is(err, ErrNoObject) {
		members := map[string]any{valueMember: result}
		if edition != 0 {
			members[kindMember] = "value"
		}
		return encode(members)
	}
	if err == nil && text == "" && edition != 0 {
		return Encode(map[string]any{kindMember: "nothing"})
	}
	return text, err
}

// DecodeRunResult is Decode for what EncodeRunResult has written. Without the edition it ignores the record.
func DecodeRunResult(text string, edition int, target any) error {
	var members map[string]json.RawMessage
	if !strings.Contains(text, kindMember) || Decode(text, &members) != nil {
		return decodeByType(text, target)
	}
	value := cmp.Or(string(members[valueMember]), "null")
	switch kind := string(members[kindMember]); {
	case kind != `"nothing"` && kind != `"value"`:
	case edition != 0:
		return Decode(value, target)
	case kind == `"nothing"`:
		text = "{}"
	default:
		text = `{"` + valueMember + `":` + value + "}"
	}
	return decodeByType(text, target)
}

// decodeByType unwraps a result that has no record, for a target that takes no object.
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
