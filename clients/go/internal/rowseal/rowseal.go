// Package rowseal lets outboxes find the payload codecs of this process. An outbox has no client from which to take
// one, but no row may hold in plain text a variable that a codec is configured to encrypt ("seal").
package rowseal

import (
	"fmt"
	"strings"
	"sync"

	"millrace.dev/clients/go/internal/variables"
)

var (
	mu sync.RWMutex
	// codecs has the codec for each sealed name, in lower case, or nil if several codecs seal that name.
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

// CodecFor returns the codec that must seal a member of this JSON, or nil. It fails if there are several.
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

// plainNamesIn returns the names, at any depth, of the members that are neither null nor encoded already (an
// "envelope").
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
