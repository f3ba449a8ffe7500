// Package codec encrypts ("seals") named variables and moves large ones into an object store, in the format of all
// SDKs. Give it to a client, whose workers use it, too:
//
//	values, err := codec.New(codec.Options{
//		Offload: &codec.Offload{Store: codec.FolderStore{Path: "/mnt/objects"}},
//		Encrypt: &codec.Encrypt{Keys: codec.FolderKeys{Path: "/mnt/keys"}, Variables: []string{"iban"}, Subject: "customerId"},
//	})
//	...
//	client, err := millrace.New(millrace.Options{Codec: values})
//
// A []byte is a binary value at any depth. Job.Decode loads only the stored variables that its target
// has a field for.
package codec

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"math"
	"slices"
	"strings"
	"sync"

	"millrace.dev/clients/go/internal/rowseal"
	"millrace.dev/clients/go/internal/variables"
)

const inlineBytesDefault = 256 << 10

// Options are the settings of a codec. Without any, it only carries binary values.
type Options struct {
	Offload *Offload
	Encrypt *Encrypt
}

// Offload says which variables are moved to an object store.
type Offload struct {
	Store ObjectStore
	// Above: a variable with more bytes, as JSON or binary, is stored. Default: 262,144.
	Above int
}

// Encrypt says which values are sealed, and with whose key.
type Encrypt struct {
	Keys KeyStore
	// Variables are the names to seal, as they are in JSON. Members of these names are sealed at any depth,
	// in any letter case.
	Variables []string
	// Subject names the variable that says whose data it is, such as "customerId". Its value, a text or
	// a whole number, stays readable.
	Subject string
}

// An ObjectStore keeps large values. Many goroutines use it at a time. See also [ClusterMarker].
type ObjectStore interface {
	// Put returns when the object is durable. An id has 32 hexadecimal digits, and is used once.
	Put(ctx context.Context, id string, content []byte) error
	// Get fails with fs.ErrNotExist if there is no such object.
	Get(ctx context.Context, id string) ([]byte, error)
}

// A Key is an AES-256 key, and the id by which sealed values name it.
type Key struct {
	// ID has 1 to 64 letters, digits, dots, hyphens and underscores.
	ID string
	// Secret has 32 random bytes.
	Secret []byte
}

// A KeyStore keeps the keys of subjects. For one whose keys were deleted, it fails with [KeyDeleted].
// A subject and an id can come from any variable, so do not put them into a path or a query as they are.
type KeyStore interface {
	// Current returns the newest key, and creates the first one. Callers that race get the same.
	Current(ctx context.Context, subject string) (Key, error)
	// Get returns the secret of a key. It fails with fs.ErrNotExist if there is no such key.
	Get(ctx context.Context, subject, id string) ([]byte, error)
}

// A Codec is the value of millrace.Options.Codec. It is safe for many goroutines.
type Codec struct {
	store          ObjectStore
	inlineBytesMax int
	encrypt        Encrypt
	sealsTexts     bool
	warned         *sync.Map
}

// New makes a codec. It fails for options that cannot be used, and does not ask the stores.
// The outboxes of this process seal their rows with it.
func New(options Options) (*Codec, error) {
	c := &Codec{inlineBytesMax: math.MaxInt, warned: &sync.Map{}}
	if offload := options.Offload; offload != nil {
		if offload.Store == nil || offload.Above < 0 {
			return nil, errors.New("expected Offload to have a Store, and no negative Above")
		}
		c.store, c.inlineBytesMax = offload.Store, cmp.Or(offload.Above, inlineBytesDefault)
	}
	if encrypt := options.Encrypt; encrypt != nil {
		if encrypt.Keys == nil || encrypt.Subject == "" {
			return nil, errors.New("expected Encrypt to have Keys and a Subject")
		}
		for _, name := range encrypt.Variables {
			// A path or a pattern would match nothing, and the value would be written in the clear.
			if strings.ContainsAny(name, ".*") {
				return nil, fmt.Errorf("expected plain names in Encrypt.Variables, but got %q. A name counts at any depth", name)
			}
			if name == encrypt.Subject {
				return nil, fmt.Errorf("the subject %q cannot be sealed: it names the key. Use an id for it", name)
			}
		}
		c.encrypt = Encrypt{Keys: encrypt.Keys, Variables: slices.Clone(encrypt.Variables), Subject: encrypt.Subject}
		// This copy only encrypts outbox rows. Large values stay in the row until the relay sends it, because the
		// object store's garbage collection does not see references in the table.
		rowseal.Offer(&Codec{inlineBytesMax: math.MaxInt, encrypt: c.encrypt, warned: c.warned}, encrypt.Variables)
	}
	return c, nil
}

// WithSealedTexts returns a copy that seals the error messages, stack traces, log lines and progress of each
// job with a subject, and the names of its steps, sleeps, waits and calls. Each becomes the envelope of a
// binary value. By default texts stay readable, and the sealed values that are recognized in them are replaced.
func (c *Codec) WithSealedTexts() *Codec {
	sealing := *c
	sealing.sealsTexts = true
	return &sealing
}

// Encode returns the JSON of variables that go to the broker in another way, such as by REST.
func (c *Codec) Encode(ctx context.Context, values any) (string, error) {
	return c.Open().Encode(ctx, values)
}

// Decode opens and loads the JSON of variables that have come in another way. It stores them in target,
// a pointer for encoding/json.
func (c *Codec) Decode(ctx context.Context, text string, target any) error {
	opened, err := c.Open().Decode(ctx, text)
	if err != nil {
		return err
	}
	return variables.Decode(opened, target)
}

// Open is for the client and the worker: it begins one call or job.
func (c *Codec) Open() variables.Session {
	return &session{codec: c, opened: map[string]bool{}, fragments: fragments{}, valueNames: map[string]string{}}
}

// Fetched is for the worker: it adds the subject to the variables that a task names.
func (c *Codec) Fetched(declared []string) []string {
	if len(declared) == 0 || c.encrypt.Keys == nil {
		return declared
	}
	if slices.Contains(declared, c.encrypt.Subject) {
		return append(slices.Clone(declared), inherited)
	}
	return append(slices.Clone(declared), c.encrypt.Subject, inherited)
}
