// Helpers for the trees on which the codec works. A tree is JSON as encoding/json decodes it, with json.Number for
// numbers. Its leaves can also be []byte, or an envelope, which stands for an encrypted or offloaded value.

package codec

import (
	"bytes"
	"encoding/json"
	"maps"
	"slices"

	"millrace.dev/clients/go/internal/variables"
)

func treeOf(text string) (tree any, err error) {
	err = variables.Decode(text, &tree)
	return tree, err
}

// textOf writes a []byte as Base64.
func textOf(tree any) ([]byte, error) {
	var text bytes.Buffer
	encoder := json.NewEncoder(&text)
	encoder.SetEscapeHTML(false)
	err := encoder.Encode(tree)
	return bytes.TrimSuffix(text.Bytes(), []byte("\n")), err
}

// mapParts copies a list or an object with each of its parts changed. An item has the name of its list.
// Any other value is returned as it is.
func mapParts(tree any, name string, change func(name string, part any) (any, error)) (any, error) {
	var err error
	switch parts := tree.(type) {
	case []any:
		items := make([]any, len(parts))
		for index, part := range parts {
			if items[index], err = change(name, part); err != nil {
				return nil, err
			}
		}
		return items, nil
	case map[string]any:
		members := make(map[string]any, len(parts))
		// Sorted, so that the same values always give the same error and are encrypted in the same way.
		for _, name := range slices.Sorted(maps.Keys(parts)) {
			if members[name], err = change(name, parts[name]); err != nil {
				return nil, err
			}
		}
		return members, nil
	}
	return tree, nil
}

// mapVariables is mapParts with the name of the variable in its error.
func mapVariables(tree any, change func(name string, part any) (any, error)) (any, error) {
	return mapParts(tree, "", func(name string, part any) (any, error) {
		changed, err := change(name, part)
		if err != nil {
			return nil, ofVariable(name, err)
		}
		return changed, nil
	})
}

// renamed changes the names of an object, but not those inside its members.
func renamed(tree any, rename func(string) string) any {
	members, isObject := tree.(map[string]any)
	if !isObject {
		return tree
	}
	changed := make(map[string]any, len(members))
	for name, part := range members {
		changed[rename(name)] = part
	}
	return changed
}
