// Checks that the result of a durable step survives a round trip through JSON. A replay gets the decoded copy, so
// anything that JSON loses would make it differ from the first execution.

package variables

import (
	"bytes"
	"cmp"
	"encoding/json"
	"fmt"
	"reflect"
	"slices"
	"strings"
	"time"
)

// ReadBack returns an error if JSON loses data of a value. change names a difference that a program may not care about, such as
// the region of a time. An interface without methods stands for JSON, so the types inside it may change.
func ReadBack[T any](value T) (change string, err error) {
	text, err := EncodeValue(value)
	if err != nil || text == "" {
		return "", err
	}
	var read T
	if err := Decode(text, &read); err != nil {
		return "", fmt.Errorf("expected JSON that fits %s, but %w. Use a concrete type that can be decoded", reflect.TypeFor[T](), err)
	}
	c := comparison{}
	c.compare(reflect.ValueOf(&value).Elem(), reflect.ValueOf(&read).Elem())
	if c.loss != "" {
		return "", fmt.Errorf("expected a value that reads back equal, but %s", c.loss)
	}
	return c.change, nil
}

// A comparison keeps the first difference of each sort.
type comparison struct {
	path         []any
	loss, change string
}

func (c *comparison) note(sort *string, what string) {
	if *sort == "" {
		*sort = fmt.Sprintf("result"+strings.Repeat(".%v", len(c.path)), c.path...) + " " + what
	}
}

func (c *comparison) within(step any, compare func(given, read reflect.Value), given, read reflect.Value) {
	c.path = append(c.path, step)
	compare(given, read)
	c.path = c.path[:len(c.path)-1]
}

// compare walks the given value beside its decoded copy. read is invalid where the copy has no value of the same type.
func (c *comparison) compare(given, read reflect.Value) {
	if c.loss != "" || len(c.path) > depthMax || isEmpty(given) {
		return
	}
	if read.IsValid() && read.Type() != given.Type() {
		read = reflect.Value{}
	}
	part := func(exists func() bool, get func() reflect.Value) reflect.Value {
		if read.IsValid() && exists() {
			return get()
		}
		return reflect.Value{}
	}
	always := func() bool { return true }
	switch kind := given.Kind(); {
	case kind == reflect.Pointer || kind == reflect.Interface:
		c.compare(given.Elem(), part(always, read.Elem))
	case writesItself(reflect.PointerTo(given.Type())):
		c.compareWritten(given, read)
	case kind == reflect.Struct:
		c.compareFields(given, read)
	case read.IsValid() && isEmpty(read) && hasData(given):
		c.note(&c.loss, "comes back empty. Give its field a JSON name of its own")
	case kind == reflect.Map:
		for key, member := range given.Seq2() {
			c.within(key, c.compare, member, part(always, func() reflect.Value { return read.MapIndex(key) }))
		}
	case kind == reflect.Slice || kind == reflect.Array:
		for index := 0; index < given.Len() && given.Type().Elem().Kind() != reflect.Uint8; index++ {
			item := part(func() bool { return index < read.Len() }, func() reflect.Value { return read.Index(index) })
			c.within(index, c.compare, given.Index(index), item)
		}
	case read.IsValid() && given.Comparable() && !given.Equal(read):
		c.note(&c.change, "comes back with another value. Check its UnmarshalJSON")
	}
}

func isEmpty(value reflect.Value) bool {
	return !value.IsValid() || value.IsZero() || ((value.Kind() == reflect.Slice || value.Kind() == reflect.Map) && value.Len() == 0)
}

// isNoData reports whether a field is a lock or the like, or is left out on purpose.
func isNoData(field reflect.StructField) bool {
	held := field.Type
	if held.Kind() == reflect.Pointer {
		held = held.Elem()
	}
	return field.Tag.Get("json") == "-" || strings.HasPrefix(held.PkgPath()+"/", "sync/")
}

// hasData is false also for a struct or an array that has only such fields, and empty values.
func hasData(value reflect.Value) bool {
	switch value.Kind() {
	case reflect.Struct:
		for number := range value.NumField() {
			if !isNoData(value.Type().Field(number)) && hasData(value.Field(number)) {
				return true
			}
		}
		return false
	case reflect.Array:
		for index := range value.Len() {
			if hasData(value.Index(index)) {
				return true
			}
		}
		return false
	}
	return !isEmpty(value)
}

func (c *comparison) compareFields(given, read reflect.Value) {
	_, isProtobuf := reflect.PointerTo(given.Type()).MethodByName("ProtoReflect")
	for number := range given.NumField() {
		field, copied := given.Type().Field(number), reflect.Value{}
		if read.IsValid() {
			copied = read.Field(number)
		}
		switch {
		case isNoData(field):
		case field.IsExported() || (field.Anonymous && reflect.Indirect(given.Field(number)).Kind() == reflect.Struct):
			c.within(field.Name, c.compare, given.Field(number), copied)
		case !isProtobuf:
			c.within(field.Name, c.compareHidden, given.Field(number), copied)
		}
	}
}

// handleKinds are those of fields that often hold a connection or a cache, and no data of the value.
var handleKinds = []reflect.Kind{reflect.Struct, reflect.Interface, reflect.Func, reflect.Chan, reflect.UnsafePointer}

func (c *comparison) compareHidden(given, read reflect.Value) {
	if !hasData(given) || !isEmpty(read) {
		return
	}
	sort, inner := &c.loss, reflect.Indirect(given)
	if given.Kind() != reflect.Struct && slices.Contains(handleKinds, inner.Kind()) && !writesItself(given.Type()) {
		sort = &c.change
	}
	c.note(sort, "is not exported, and comes back empty. Export it, clear it, or add MarshalJSON and UnmarshalJSON")
}

// compareWritten judges a type that writes itself by what it writes.
func (c *comparison) compareWritten(given, read reflect.Value) {
	if !read.IsValid() || !given.CanInterface() {
		return
	}
	if at, isTime := given.Interface().(time.Time); isTime {
		if from, until := at.ZoneBounds(); at.Location() != time.Local && !cmp.Or(from, until).IsZero() {
			c.note(&c.change, fmt.Sprintf("comes back without its region %s. Return it in UTC, and call In after the step", at.Location()))
		}
		return
	}
	switch {
	case bytes.Equal(written(given), written(read)):
	case isEmpty(read):
		c.note(&c.loss, "comes back empty. Give it an UnmarshalJSON that reads what it writes")
	default:
		c.note(&c.change, "comes back with another value. Give it an UnmarshalJSON that reads what it writes")
	}
}

func written(value reflect.Value) []byte {
	pointer := reflect.New(value.Type())
	pointer.Elem().Set(value)
	text, _ := json.Marshal(pointer.Interface()) // A copy that cannot be written differs.
	return withExponents(text)
}
