// Package rowseal offers the codecs of a process to its outboxes, which have no client, so that no row holds a value that should
// be sealed.
package rowseal

import (
	"fmt"
	"strings"
	"sync"

	"millrace.dev/clients/go/internal/variables"
)

var (
	mu sync.RWMutex
	// codecs has them by sealed name in lower case, and nil if several seal that name.
	codecs = map[string]variables.Codec{}
)

// Offer lets outboxes seal these names. The codec must be a pointer, and must offload nothing.
func Offer(codec variables.Codec, sealedNames []string) {
	mu.Lock()
	defer mu.Unlock()
	for _, name := range sealedNames {
		name = strings.ToLower(name)
		if earlier, isTaken := codecs[name]; isTaken && earlier != codec {
			codecs[name] = nil
		} else {
			codecs[name] = codec
		}
	}
}

// CodecFor returns the codec that names a plain value of this JSON, or nil. It fails if there are several.
func CodecFor(text string) (variables.Codec, error) {
	mu.RLock()
	defer mu.RUnlock()
	if len(codecs) == 0 || text == "" {
		return nil, nil
	}
	var tree any
	var found variables.Codec
	err := variables.Decode(text, &tree)
	for _, name := range plainNamesIn(tree) {
		codec, isSealed := codecs[strings.ToLower(name)]
		if !isSealed {
			continue
		}
		if codec == nil || (found != nil && found != codec) {
			return nil, fmt.Errorf("expected one codec in this process that seals %q, but there are several. "+
				"Create it once, or pass the result of its Encode as a json.RawMessage", name)
		}
		found = codec
	}
	return found, err
}

// plainNamesIn returns the names, at any depth, of the members that are neither null nor an envelope.
func plainNamesIn(tree any) (names []string) {
	items, _ := tree.([]any)
	for _, item := range items {
		names = append(names, plainNamesIn(item)...)
	}
	if members, _ := tree.(map[string]any); !isEnvelope(tree) {
		for name, member := range members {
			if member != nil && !isEnvelope(member) {
				names = append(append(names, name), plainNamesIn(member)...)
			}
		}
	}
	return names
}

func isEnvelope(tree any) bool {
	members, _ := tree.(map[string]any)
	return members[variables.EnvelopeMember] != nil
}
