// A payload codec sends an encrypted, offloaded or binary value as an "envelope", a JSON object with one special
// member. This file keeps a handler without a codec from taking that object for the value.

package variables

import (
	"fmt"
	"maps"
	"slices"
	"strings"
)

// EnvelopeMember is the only member of an envelope of the codec.
const EnvelopeMember = "millrace:codec"

// Unopened fails if target would get an envelope of this JSON text.
func Unopened(text string, target any) error {
	var tree any
	if !strings.Contains(text, EnvelopeMember) || Decode(text, &tree) != nil {
		return nil
	}
	members, isObject := tree.(map[string]any)
	if !isObject || members[EnvelopeMember] != nil {
		members, target = map[string]any{"result": tree}, new(any)
	}
	for _, name := range slices.Sorted(maps.Keys(members)) {
		if Reads(target, name) && hasEnvelope(members[name]) {
			return fmt.Errorf("the value of %q is sealed, stored or binary, and only a codec can read it. Give the client the option Codec", name)
		}
	}
	return nil
}

func hasEnvelope(tree any) bool {
	switch parts := tree.(type) {
	case []any:
		return slices.ContainsFunc(parts, hasEnvelope)
	case map[string]any:
		fields, _ := parts[EnvelopeMember].(map[string]any)
		return fields["v"] != nil || hasEnvelope(slices.Collect(maps.Values(parts)))
	}
	return false
}
