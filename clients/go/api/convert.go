// Helpers with which the generated API calls convert single values between Go types and protobuf messages.

package api

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"math"
	"reflect"
	"strconv"
	"time"

	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/reflect/protoreflect"
	"millrace.dev/clients/go/internal/hooks"
	"millrace.dev/clients/go/internal/variables"
)

// A converter serves one call. Each nested part of a request gets a copy with the tenant and the ids ("keys") that
// apply to it. The payload codec checks that those ids, which stay unencrypted, contain no secret value.
type converter struct {
	hooks.Transport
	ctx      context.Context
	tenantID string
	keys     []string
	// problem is the first error in the conversion of the request. All copies share it.
	problem *error
}

func (client Client) converter(ctx context.Context) converter {
	return converter{Transport: client.transport, ctx: ctx, problem: new(error)}
}

func (c converter) call(path string, request, answer proto.Message, wait time.Duration) error {
	if *c.problem != nil {
		return *c.problem
	}
	return c.Call(c.ctx, path, request, answer, wait)
}

func (c converter) refuse(err error) {
	if err != nil && *c.problem == nil {
		*c.problem = c.Invalid(err)
	}
}

// checkLists keeps an empty list from widening a bulk call. A nil one cannot be told from one that was left out.
func (c converter) checkLists(filter any) {
	fields := reflect.ValueOf(filter)
	for index := range fields.NumField() {
		if list := fields.Field(index); list.Kind() != reflect.Slice || list.IsNil() || list.Len() > 0 {
			continue
		}
		c.refuse(fmt.Errorf("expected at least one value in %s, but it is empty, which matches every run. "+
			"Skip the call, or leave the condition out", fields.Type().Field(index).Name))
	}
}

func (c converter) encode(values any) (text string) {
	if *c.problem == nil {
		text, *c.problem = c.Encode(c.ctx, c.tenantID, values, c.keys)
	}
	return text
}

func (c converter) variables(text string) Variables { return Variables{text, c.Transport} }

func (c converter) json(value any) string {
	text, err := variables.EncodeValue(value)
	c.refuse(err)
	return text
}

func valueOr[T any](given *T, fallback T) T {
	if given == nil {
		return fallback
	}
	return *given
}

func rawJSON(text string) json.RawMessage { return append(json.RawMessage(nil), text...) }

func milliseconds[Number int32 | int64](c converter, length time.Duration) Number {
	ms := length.Milliseconds()
	if int64(Number(ms)) != ms {
		c.refuse(fmt.Errorf("expected a duration of at most 24 days, but got %s", length))
	}
	return Number(ms)
}

// duration cuts what is longer than the 292 years of a time.Duration.
func duration[Number int32 | int64](ms Number) time.Duration {
	return min(time.Duration(ms), math.MaxInt64/time.Millisecond) * time.Millisecond
}

func waitOf[Number int32 | int64](ms, defaultMs Number) time.Duration {
	return duration(cmp.Or(ms, defaultMs))
}

func has(message proto.Message, field protoreflect.Name) bool {
	reflected := message.ProtoReflect()
	return reflected.Has(reflected.Descriptor().Fields().ByName(field))
}

type enum[Number ~int32, Name ~string] []struct {
	number Number
	name   Name
}

func (e enum[Number, Name]) fromWire(number Number) Name {
	for _, value := range e {
		if value.number == number {
			return value.name
		}
	}
	return Name(strconv.Itoa(int(number)))
}

func (e enum[Number, Name]) toWire(c converter, name Name) Number {
	var names []Name
	for _, value := range e {
		if value.name == name {
			return value.number
		}
		names = append(names, value.name)
	}
	number, err := strconv.ParseInt(string(cmp.Or(name, "0")), 10, 32)
	if err != nil {
		c.refuse(fmt.Errorf("expected an %T out of %q, but got %q", name, names, name))
	}
	return Number(number)
}
