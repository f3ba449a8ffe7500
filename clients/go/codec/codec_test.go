package codec

import (
	"bytes"
	"context"
	"encoding/hex"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"reflect"
	"strings"
	"sync"
	"testing"
	"time"
)

const iban = "DE02120300000000202051"

var scan = bytes.Repeat([]byte{0, 0xff, 0x80}, 700)

type vector struct{ Name, Wire, Value, Job, Shape, Failure string }

type vectorFile struct {
	Keys, Deleted []struct{ ID, Folder, Hex string }
	Objects       map[string][]byte
	Settings      struct{ Threshold int }
	Read, Write   []vector
	Alias         string
	Texts         []struct{ Value, Text, Redacted string }
}

func must[T any](value T, err error) T {
	check(err)
	return value
}

func check(err error) {
	if err != nil {
		panic(err)
	}
}

// withVectors returns a codec whose folders have the keys and objects that all SDKs test with.
func withVectors(t *testing.T) (*Codec, vectorFile) {
	var vectors vectorFile
	check(json.Unmarshal(must(os.ReadFile("../../../packages/codec/vectors.json")), &vectors))
	keys, objects := t.TempDir(), t.TempDir()
	write := func(content []byte, path ...string) {
		check(os.MkdirAll(filepath.Dir(filepath.Join(path...)), 0o700))
		check(os.WriteFile(filepath.Join(path...), content, 0o600))
	}
	for _, key := range vectors.Keys {
		write(must(hex.DecodeString(key.Hex)), keys, key.Folder, key.ID+".key")
	}
	for _, subject := range vectors.Deleted {
		write(nil, keys, subject.Folder, "deleted")
	}
	for id, content := range vectors.Objects {
		write(content, objects, id)
	}
	return must(New(Options{
		Offload: &Offload{Store: FolderStore{objects}, Above: vectors.Settings.Threshold},
		Encrypt: &Encrypt{Keys: FolderKeys{Path: keys}, Variables: []string{"iban"}, Subject: "customerId"},
	})), vectors
}

// replaced parses JSON, and replaces the objects that have this member.
func replaced(text, name string, replace func(any) any) any {
	var visit func(string, any) (any, error)
	visit = func(_ string, tree any) (any, error) {
		if members, _ := tree.(map[string]any); members[name] != nil {
			return replace(members[name]), nil
		}
		return mapParts(tree, "", visit)
	}
	return must(visit("", must(treeOf(text))))
}

func valueOf(text string) any {
	return replaced(text, "$bytes", func(digits any) any { return must(hex.DecodeString(digits.(string))) })
}

func shapeOf(text string) any {
	return replaced(text, member, func(part any) any {
		fields := part.(map[string]any)
		shape := fmt.Sprint("<", fields["type"])
		if fields["key"] != nil {
			shape += fmt.Sprintf(" sealed %s %s", fields["subject"], fields["key"])
		}
		if fields["object"] != nil {
			shape += " stored"
		}
		return shape + ">"
	})
}

func expectValue(t *testing.T, c *Codec, wire string, want any) {
	t.Helper()
	var got any
	if err := c.Decode(t.Context(), wire, &got); err != nil || !bytes.Equal(must(textOf(got)), must(textOf(want))) {
		t.Errorf("got %.300v, %v", got, err)
	}
}

func TestReadsTheVectors(t *testing.T) {
	c, vectors := withVectors(t)
	for _, one := range vectors.Read {
		t.Run(one.Name, func(t *testing.T) {
			if one.Failure == "" {
				expectValue(t, c, one.Wire, valueOf(one.Value))
			} else if err := c.Decode(t.Context(), one.Wire, new(any)); !errors.Is(err, Failure(one.Failure)) || !strings.HasPrefix(err.Error(), `variable "a": `) {
				t.Errorf("got %v", err)
			}
		})
	}
}

func TestWritesTheVectors(t *testing.T) {
	c, vectors := withVectors(t)
	for _, one := range vectors.Write {
		t.Run(one.Name, func(t *testing.T) {
			job := c.Open()
			must(job.DecodeJob(t.Context(), one.Job, nil))
			wire, err := job.Encode(t.Context(), valueOf(one.Value))
			if one.Failure != "" {
				if !errors.Is(err, Failure(one.Failure)) {
					t.Errorf("got %v", err)
				}
				return
			}
			if err != nil || strings.Contains(wire, iban) || !reflect.DeepEqual(shapeOf(wire), must(treeOf(one.Shape))) {
				t.Fatalf("got %s, %v", wire, err)
			}
			expectValue(t, c, wire, valueOf(one.Value))
		})
	}
}

// bucket is an S3Client.
type bucket map[string][]byte

func (b bucket) PutObject(_ context.Context, name, key string, content []byte) error {
	b[name+":"+key] = content
	return nil
}

func (b bucket) GetObject(_ context.Context, name, key string) ([]byte, error) {
	if content, isThere := b[name+":"+key]; isThere {
		return content, nil
	}
	return nil, fs.ErrNotExist
}

func TestLoadsOnlyWhatTheTargetReads(t *testing.T) {
	objects, ctx := bucket{}, t.Context()
	c := must(New(Options{Offload: &Offload{Store: S3Store{Client: objects, Bucket: "acme", Prefix: "claims/"}, Above: 400}}))
	wire := must(c.Encode(ctx, map[string]any{"scan": scan, "small": 1}))
	job := c.Open()
	text := must(job.DecodeJob(ctx, wire, nil))
	if passed := must(job.Encode(ctx, json.RawMessage(text))); passed != wire {
		t.Errorf("passed on as %s", passed)
	}
	long := strings.Repeat("x", 500)
	inside := must(job.Encode(ctx, map[string]any{"large": []any{json.RawMessage(text), long}}))
	expectValue(t, c, inside, map[string]any{"large": []any{map[string]any{"scan": scan, "small": 1}, long}})
	for key := range objects {
		if !strings.HasPrefix(key, "acme:claims/") {
			t.Errorf("stored as %s", key)
		}
	}
	clear(objects)
	if _, err := job.Load(ctx, text, new(struct{ Small int })); err != nil {
		t.Error(err)
	}
	if _, err := job.Load(ctx, text, new(struct{ Scan []byte })); !errors.Is(err, ObjectMissing) {
		t.Errorf("got %v", err)
	}
}

func TestKeysRaceRotateAndEnd(t *testing.T) {
	keys, ctx := FolderKeys{Path: t.TempDir(), RotateAfter: time.Hour}, t.Context()
	var racers sync.WaitGroup
	var first [8]Key
	for index := range first {
		racers.Go(func() { first[index] = must(keys.Current(ctx, "a")) })
	}
	racers.Wait()
	must(keys.Rotate(ctx, "a"))
	check(os.Chtimes(keys.fileOf("a", "2.key"), time.Unix(1, 0), time.Unix(1, 0)))
	for _, key := range first {
		if !bytes.Equal(key.Secret, must(keys.Get(ctx, "a", "1"))) {
			t.Error("a racer has another key")
		}
	}
	if id, count := must(keys.Current(ctx, "a")).ID, must(keys.Delete(ctx, "a")); id != "3" || count != 3 {
		t.Errorf("got the key %s of %d", id, count)
	}
	if _, err := keys.Current(ctx, "a"); !errors.Is(err, KeyDeleted) {
		t.Errorf("got %v", err)
	}
	if _, err := (FolderKeys{Path: filepath.Join(keys.Path, "typo")}).Current(ctx, "a"); !errors.Is(err, Unavailable) {
		t.Errorf("got %v", err)
	}
}

func TestRedactsTheVectors(t *testing.T) {
	c, vectors := withVectors(t)
	for _, one := range vectors.Texts {
		job := c.Open()
		must(job.DecodeJob(t.Context(), must(c.Encode(t.Context(), map[string]any{"customerId": 17, "iban": one.Value})), nil))
		if got := job.Redact(one.Text); got != one.Redacted {
			t.Errorf("%s: got %s", one.Text, got)
		}
	}
}
