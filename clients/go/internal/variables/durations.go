// A time.Duration is written as ISO 8601 text, as in all SDKs: see docs/reference/sdks.md. The nanoseconds of
// encoding/json, which stored values may have, are read too.

package variables

import (
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"reflect"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"
)

var (
	durationType    = reflect.TypeFor[time.Duration]()
	jsonUnmarshaler = reflect.TypeFor[json.Unmarshaler]()
	// Java gives a sign to each part of a negative duration.
	isoDuration = regexp.MustCompile(`^(-?)P(?:(\d+)D)?(?:T(?:(-?\d+)H)?(?:(-?\d+)M)?(?:(-?\d+(?:\.\d+)?)S)?)?$`)
)

// InStandardForm returns a copy of a value in which durations are ISO 8601 strings, or the value itself if it has none.
func InStandardForm(value any) any {
	if !hasDuration(reflect.ValueOf(value), 0) {
		return value
	}
	var tree any
	// Errors are ignored here, because the caller gets them when it encodes the value.
	if text, err := EncodeValue(value); err != nil || text == "" || Decode(text, &tree) != nil {
		return value
	}
	return restorer{hasDurations: true}.restore(reflect.ValueOf(value), tree)
}

// readsItself reports whether a type has its own UnmarshalJSON. Its durations stay nanoseconds, which that method
// expects.
func readsItself(t reflect.Type) bool { return reflect.PointerTo(t).Implements(jsonUnmarshaler) }

// hasDuration lets values without a duration skip the copy. It is also true for a value with a cycle.
func hasDuration(value reflect.Value, depth int) bool {
	switch value.Kind() {
	case reflect.Pointer, reflect.Interface:
		return depth > depthMax || hasDuration(value.Elem(), depth+1)
	case reflect.Slice, reflect.Array, reflect.Map:
		if value.Type().Elem().Kind() == reflect.Uint8 {
			return false
		}
		for _, item := range value.Seq2() {
			if depth > depthMax || hasDuration(item, depth+1) {
				return true
			}
		}
	case reflect.Struct:
		return slices.ContainsFunc(fieldsOf(value.Type()).written, func(field structField) bool {
			member, err := value.FieldByIndexErr(field.index)
			return err == nil && hasDuration(member, depth+1)
		})
	case reflect.Int64:
		return value.Type() == durationType
	}
	return false
}

// durationText has no days, whose length depends on the calendar.
func durationText(duration time.Duration) string {
	sign, nanos := "", uint64(duration)
	if duration < 0 {
		sign, nanos = "-", -nanos
	}
	seconds, parts := nanos/1e9, ""
	if seconds >= 3600 {
		parts = fmt.Sprintf("%dH", seconds/3600)
	}
	if seconds/60%60 > 0 {
		parts += fmt.Sprintf("%dM", seconds/60%60)
	}
	if nanos%60e9 > 0 {
		parts += strings.TrimSuffix(strings.TrimRight(fmt.Sprintf("%d.%09d", seconds%60, nanos%1e9), "0"), ".") + "S"
	}
	return sign + "PT" + cmp.Or(parts, "0S")
}

// readDuration is false also for more than the 292 years of a time.Duration.
func readDuration(text string) (total time.Duration, isValid bool) {
	parts := isoDuration.FindStringSubmatch(text)
	if parts == nil || strings.HasSuffix(text, "P") || strings.HasSuffix(text, "T") {
		return 0, false
	}
	for index, unit := range []string{"h", "h", "m", "s"} {
		amount, err := time.ParseDuration(cmp.Or(parts[index+2], "0") + unit)
		if index == 0 {
			if amount > (1<<63-1)/24 {
				return 0, false
			}
			amount *= 24
		}
		sum := total + amount
		if err != nil || (sum > total) != (amount > 0) {
			return 0, false
		}
		total = sum
	}
	if parts[1] != "" {
		total = -total
	}
	return total, true
}

// refusesDuration reports whether encoding/json has found something else than nanoseconds for a duration.
func refusesDuration(err error) bool {
	misfit, ok := errors.AsType[*json.UnmarshalTypeError](err)
	return ok && misfit.Type == durationType
}

// withNanoseconds rewrites the texts at the places for which a type declares a duration.
func withNanoseconds(text json.RawMessage, t reflect.Type) json.RawMessage {
	for t.Kind() == reflect.Pointer {
		t = t.Elem()
	}
	var iso string
	var items []json.RawMessage
	var members map[string]json.RawMessage
	switch kind := t.Kind(); {
	case readsItself(t) || string(text) == "null":
	case t == durationType && json.Unmarshal(text, &iso) == nil:
		if duration, isValid := readDuration(iso); isValid {
			return strconv.AppendInt(nil, int64(duration), 10)
		}
	case (kind == reflect.Slice || kind == reflect.Array) && json.Unmarshal(text, &items) == nil:
		for index, item := range items {
			items[index] = withNanoseconds(item, t.Elem())
		}
		text, _ = json.Marshal(items) // It has been read as JSON.
	case (kind == reflect.Map || kind == reflect.Struct) && json.Unmarshal(text, &members) == nil:
		for name, member := range members {
			if declared := memberType(t, name); declared != nil {
				members[name] = withNanoseconds(member, declared)
			}
		}
		text, _ = json.Marshal(members)
	}
	return text
}

// memberType prefers the field with the exact name, as encoding/json does.
func memberType(t reflect.Type, name string) (found reflect.Type) {
	if t.Kind() == reflect.Map {
		return t.Elem()
	}
	for _, field := range fieldsOf(t).written {
		if field.name == name || (found == nil && strings.EqualFold(field.name, name)) {
			found = t.FieldByIndex(field.index).Type
		}
	}
	return found
}
