// Package api has a typed method for each call of the contract that applications make. Get its [Client] from millrace.Client.API:
//
//	request := api.ListRunsRequest{Filter: api.RunFilter{States: []api.RunState{api.RunStateFailed}}}
//	for run, err := range client.API().ListRunsAll(ctx, request) {
//		...
//	}
//
// The calls have the retries, the tenant and the codec of that client, and fail with a *millrace.Error.
//
// A field is absent when it is nil, a zero time, a key of 0 or an empty constant. A field of the type any takes what encoding/json
// can write; in a response it holds [Variables], or a json.RawMessage for other JSON. A constant that only a newer broker knows
// arrives as its number in digits.
package api

import (
	"cmp"
	"context"
	"iter"
	"slices"

	"google.golang.org/protobuf/proto"
	"millrace.dev/clients/go/internal/hooks"
)

// A Client is safe for many goroutines.
type Client struct{ transport hooks.Transport }

// New is for package millrace.
func New(transport hooks.Transport) Client { return Client{transport} }

// Ptr returns a pointer for an optional field.
func Ptr[T any](value T) *T { return &value }

// Variables are a JSON object from the broker. The client's codec decrypts them only in Decode, so a value whose key
// was deleted fails no call. They can be sent on as they are.
type Variables struct {
	text      string
	transport hooks.Transport
}

// Decode stores them in target, a pointer for encoding/json. A target that takes no object gets the result that a handler has
// returned as such a value. Absent variables read as {}.
func (v Variables) Decode(ctx context.Context, target any) error {
	if v.transport == nil {
		return nil
	}
	return v.transport.Decode(ctx, v.text, target)
}

// String returns the JSON as the broker has it, with its sealed values. It is empty if they are absent.
func (v Variables) String() string { return v.text }

// MarshalJSON writes the same, or null.
func (v Variables) MarshalJSON() ([]byte, error) { return []byte(cmp.Or(v.text, "null")), nil }

// extensible rules out comparisons and literals without names, which a new field would break.
type extensible [0]func()

func allPages[Item any](first string, fetch func(token string) (items []Item, next string, err error)) iter.Seq2[Item, error] {
	return func(yield func(Item, error) bool) {
		for token := first; ; {
			items, next, err := fetch(token)
			if err != nil {
				var none Item
				yield(none, err)
				return
			}
			for _, item := range items {
				if !yield(item, nil) {
					return
				}
			}
			if token = next; token == "" {
				return
			}
		}
	}
}

// allResponses iterates over the items of a stream.
func allResponses[Answer proto.Message, Item any](c converter, path string, request proto.Message, itemsOf func(Answer) []Item) iter.Seq2[Item, error] {
	return func(yield func(Item, error) bool) {
		var answer Answer
		err := *c.problem
		if err == nil {
			err = c.Stream(c.ctx, path, proto.Clone(request), answer.ProtoReflect().Type(), func(answer proto.Message) bool {
				return !slices.ContainsFunc(itemsOf(answer.(Answer)), func(item Item) bool { return !yield(item, nil) })
			})
		}
		if err != nil {
			var none Item
			yield(none, err)
		}
	}
}
