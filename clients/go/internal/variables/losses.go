// Finds values that encoding/json changes without an error, and the place of those that it refuses.

package variables

import (
	"bytes"
	"encoding"
	"encoding/json"
	"fmt"
	"reflect"
	"slices"
	"strings"
	"unicode/utf8"
)

// depthMax is how deep values are searched. Deeper ones have a cycle, which encoding/json reports.
const depthMax = 1_000

var (
	jsonMarshaler = reflect.TypeFor[json.Marshaler]()
	textMarshaler = reflect.TypeFor[encoding.TextMarshaler]()
	errorType     = reflect.TypeFor[error]()
	// tooDeep ends a search.
	tooDeep = &loss{}
)

// A loss is a value that does not arrive as it is.
type loss struct {
	// path has its steps from the inside out.
	path []string
	what string
}

func (l *loss) within(step string) *loss {
	if l != nil && l != tooDeep {
		l.path = append(l.path, step)
	}
	return l
}

// mayHaveLoss lets ordinary variables skip the search: each loss leaves {} or the replacement character in the JSON.
func mayHaveLoss(text []byte) bool {
	return bytes.Contains(text, []byte("{}")) || bytes.Contains(text, []byte(`\ufffd`)) || bytes.Contains(text, []byte("\uFFFD"))
}

// checkLosses returns an error that names the first loss in a value.
func checkLosses(value any) error {
	found := findLoss(reflect.ValueOf(value), 0)
	if found == nil || found == tooDeep {
		return nil
	}
	slices.Reverse(found.path)
	place := strings.TrimPrefix(strings.Join(found.path, ""), ".")
	if place == "" {
		place = "the value"
	}
	return fmt.Errorf("expected variables that JSON can hold, but %s is %s", strings.ToValidUTF8(place, "\uFFFD"), found.what)
}

func writesItself(t reflect.Type) bool {
	return t.Implements(jsonMarshaler) || t.Implements(textMarshaler)
}

func findLoss(value reflect.Value, depth int) *loss {
	switch {
	case depth > depthMax:
		return tooDeep
	case !value.IsValid(), writesItself(value.Type()), value.CanAddr() && writesItself(reflect.PointerTo(value.Type())):
		return nil
	}
	switch value.Kind() {
	case reflect.Pointer, reflect.Interface:
		return findLoss(value.Elem(), depth+1)
	case reflect.String:
		if !utf8.ValidString(value.String()) {
			return &loss{what: "a string that is not UTF-8. Use []byte for binary data, or strings.ToValidUTF8"}
		}
	case reflect.Chan, reflect.Func, reflect.Complex64, reflect.Complex128:
		return &loss{what: fmt.Sprintf("a %s. Use a slice, a map or a struct with its values", value.Type())}
	case reflect.Slice, reflect.Array:
		for index := range value.Len() {
			if found := findLoss(value.Index(index), depth+1); found != nil {
				return found.within(fmt.Sprintf("[%d]", index))
			}
		}
	case reflect.Map:
		for key, member := range value.Seq2() {
			if key.Kind() == reflect.String && !utf8.ValidString(key.String()) {
				return &loss{what: fmt.Sprintf("a map with the key %.100q, which is not UTF-8", key.String())}
			}
			if found := findLoss(member, depth+1); found != nil {
				return found.within(fmt.Sprintf(".%v", key))
			}
		}
	case reflect.Struct:
		return findLossInStruct(value, depth)
	}
	return nil
}

func findLossInStruct(value reflect.Value, depth int) *loss {
	fields := fieldsOf(value.Type())
	if !fields.hasExported {
		return lossOfOpaque(value, fields)
	}
	for _, field := range fields.written {
		// The error is that of an embedded nil pointer, whose fields are left out.
		member, err := value.FieldByIndexErr(field.index)
		if err != nil || (field.omitsZero && isZero(member)) {
			continue
		}
		if found := findLoss(member, depth+1); found != nil {
			return found.within("." + field.name)
		}
	}
	return nil
}

// isZero is the test of the option omitzero.
func isZero(value reflect.Value) bool {
	if value.IsZero() || !value.CanInterface() {
		return value.IsZero()
	}
	own, hasOwn := value.Interface().(interface{ IsZero() bool })
	return hasOwn && own.IsZero()
}

// lossOfOpaque judges a struct that is written as {}. That is right for one without data.
func lossOfOpaque(value reflect.Value, fields *structFields) *loss {
	t, pointer := value.Type(), reflect.PointerTo(value.Type())
	_, isProtobuf := pointer.MethodByName("ProtoReflect")
	remedy := ""
	switch {
	case writesItself(pointer):
		remedy = "Use a pointer to it"
	case pointer.Implements(errorType):
		remedy = "Use the text of its method Error"
	case t.PkgPath() == "sync/atomic", t.PkgPath() == "sync" && t.Name() == "Map":
		remedy = "Use a copy of its content"
	case t.PkgPath() == "sync", isProtobuf, len(fields.hidden) == 0, value.IsZero():
		return nil
	default:
		remedy = "Export its fields, or give it a method MarshalJSON"
	}
	return &loss{what: fmt.Sprintf("a %s, which has no exported fields and would be written as {}. %s", t, remedy)}
}

// checkTarget returns an error when a variable is meant for a struct that can take none, because
// its fields are not exported.
func checkTarget(text string, target any) error {
	t := reflect.TypeOf(target)
	for t != nil && t.Kind() == reflect.Pointer && t.Elem().Kind() == reflect.Pointer {
		t = t.Elem()
	}
	if t == nil || t.Kind() != reflect.Pointer || t.Elem().Kind() != reflect.Struct || t.Implements(reflect.TypeFor[json.Unmarshaler]()) {
		return nil
	}
	fields := fieldsOf(t.Elem())
	if fields.hasExported || len(fields.hidden) == 0 {
		return nil
	}
	var members map[string]json.RawMessage
	_ = json.Unmarshal([]byte(text), &members) // Decode has read it.
	for name := range members {
		if slices.ContainsFunc(fields.hidden, func(hidden string) bool { return strings.EqualFold(hidden, name) }) {
			return fmt.Errorf("the field for %q is not exported, so it would stay empty. Begin its name with a capital letter", name)
		}
	}
	return nil
}
