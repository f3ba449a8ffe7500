// The interfaces through which the client and the worker use package codec without importing it.
//
// The codec encrypts ("seals") values with the key of a subject, such as a customer, and decrypts ("opens") them. It
// also offloads ("stores") large values, and sends a "reference" in their place. In a job's journal, the record of its
// durable steps, it replaces names that contain a sealed value by an alias.

package variables

import (
	"context"
	"encoding"
	"encoding/json"
	"errors"
	"log/slog"
	"reflect"
	"slices"
	"strconv"
	"strings"
	"time"
)

// A Codec seals and stores values.
type Codec interface {
	// Open begins one job, or one call of the client.
	Open() Session
	// Fetched returns the variables to fetch for a task that names these.
	Fetched(declared []string) []string
}

// A Session is safe for many goroutines. In the JSON that it returns from decoding, binary values are Base64.
type Session interface {
	// Encode writes variables, and Decode opens them.
	Encode(ctx context.Context, value any) (string, error)
	Decode(ctx context.Context, text string) (string, error)
	// EncodeResult and DecodeResult do the same for the value of a journal entry.
	EncodeResult(ctx context.Context, value any) (string, error)
	DecodeResult(ctx context.Context, text string) (string, error)
	// DecodeJob opens the variables of the job. Without declared ones, references stay until Load.
	DecodeJob(ctx context.Context, text string, declared []string) (string, error)
	// Load replaces the references in the variables that target reads.
	Load(ctx context.Context, text string, target any) (string, error)
	// Redact takes the sealed values that it has opened out of a text.
	Redact(text string) string
}

// A JobSession also protects the names and texts of its job.
type JobSession interface {
	Session
	// WriteFor names the owner of what the session writes. It precedes all other calls.
	WriteFor(owner Owner)
	// EncodeCall writes the variables of a call, with the subject that it inherits.
	EncodeCall(ctx context.Context, value any) (string, error)
	// SealText cuts and seals a text, if the codec seals texts.
	SealText(text string, bytesMax int) string
	// IsSealed reports whether values of this name are sealed.
	IsSealed(name string) bool
	// CheckKeys fails or warns if an id that is sent unencrypted contains a sealed value of the job or of values.
	CheckKeys(values any, keys ...string) error
	// ContinueJournal tells that the job has come with a journal, after its entries were revealed.
	ContinueJournal()
	// PrepareEntry checks the keys of a new entry, and makes its alias if all names are sealed.
	PrepareEntry(ctx context.Context, name string, keys ...string) error
	// HideStep seals the name and the message of a step where that is needed. Reveal undoes it.
	HideStep(ctx context.Context, step Entry) (Entry, error)
	Reveal(ctx context.Context, entry Entry) (Entry, error)
	// HideOpen returns the name of a sleep, wait or call for the journal. If the result has a Value, a step with that
	// value must be written first, to hold the encrypted real name.
	HideOpen(ctx context.Context, name string, isSleep bool) (Entry, error)
}

// An Owner is the cluster and tenant that the codec records as users of its stores.
type Owner struct {
	Cluster interface {
		Identity(ctx context.Context) string
		Mark(ctx context.Context, mark func(ctx context.Context, identity string) error) error
	}
	TenantID string
	// JobLog gets the warnings of a job. It is nil outside of one.
	JobLog *slog.Logger
}

// An Entry has the texts of a journal entry. Message is that of its failure.
type Entry struct{ Name, Value, Message string }

// An error message or a log line is cut to these sizes before it is sealed, so that the broker does not cut the
// ciphertext.
const MessageBytesMax, LineBytesMax = 6_000, 400

// MayPass reports whether an error is a temporary failure of a store.
func MayPass(err error) bool {
	var failure interface{ Retryable() bool }
	return errors.As(err, &failure) && failure.Retryable()
}

// Reads reports whether encoding/json would store the member of this name in target.
func Reads(target any, name string) bool {
	value := reflect.ValueOf(target)
	if !value.IsValid() {
		return false
	}
	t := value.Type()
	for t.Kind() == reflect.Pointer {
		t = t.Elem()
	}
	if reflect.PointerTo(t).Implements(reflect.TypeFor[json.Unmarshaler]()) || t.Kind() != reflect.Struct {
		return true
	}
	return slices.ContainsFunc(fieldsOf(t).written, func(field structField) bool { return strings.EqualFold(field.name, name) })
}

// WithBytes puts the byte slices of a value into its decoded JSON, in place of their Base64.
func WithBytes(value, decoded any) any { return restorer{}.restore(reflect.ValueOf(value), decoded) }

// A restorer walks a value beside its decoded JSON. hasDurations: it also puts in the texts of durations.
type restorer struct{ hasDurations bool }

func (r restorer) restore(value reflect.Value, decoded any) any {
	if decoded == nil || !value.IsValid() || writesItself(value.Type()) || (value.CanAddr() && writesItself(reflect.PointerTo(value.Type()))) {
		return decoded
	}
	r.hasDurations = r.hasDurations && !readsItself(value.Type())
	// With the option "string" in its tag, it is a text already.
	if _, isNumber := decoded.(json.Number); isNumber && r.hasDurations && value.Type() == durationType {
		return durationText(time.Duration(value.Int()))
	}
	members, _ := decoded.(map[string]any)
	replace := func(name string, member reflect.Value) {
		if part, isWritten := members[name]; isWritten {
			members[name] = r.restore(member, part)
		}
	}
	switch value.Kind() {
	case reflect.Pointer, reflect.Interface:
		return r.restore(value.Elem(), decoded)
	case reflect.Slice, reflect.Array:
		if _, isText := decoded.(string); isText {
			return value.Bytes()
		}
		items, _ := decoded.([]any)
		for index := range min(len(items), value.Len()) {
			items[index] = r.restore(value.Index(index), items[index])
		}
	case reflect.Map:
		for key, member := range value.Seq2() {
			replace(nameOf(key), member)
		}
	case reflect.Struct:
		for _, field := range fieldsOf(value.Type()).written {
			if member, err := value.FieldByIndexErr(field.index); err == nil {
				replace(field.name, member)
			}
		}
	}
	return decoded
}

// nameOf returns the name that encoding/json gives the key of a map.
func nameOf(key reflect.Value) string {
	if key.Kind() == reflect.String {
		return key.String()
	}
	if own, hasText := key.Interface().(encoding.TextMarshaler); hasText {
		if key.Kind() == reflect.Pointer && key.IsNil() {
			return ""
		}
		text, _ := own.MarshalText() // It has been written once.
		return string(text)
	}
	if key.CanInt() {
		return strconv.FormatInt(key.Int(), 10)
	}
	return strconv.FormatUint(key.Uint(), 10)
}
