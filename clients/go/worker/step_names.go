// The names of entries. A key is part of the name, so brokers, codecs and other workers need not know about keys.

package worker

import (
	"crypto/sha256"
	"fmt"
	"reflect"
	"strings"
	"unicode/utf16"
)

const (
	// nameMax is the longest name of an entry, in characters.
	nameMax     = 256
	patchPrefix = "millrace:patch:"
	restartName = "millrace:restart"
	// The values of the entry of a patch. A handler must ask for the first, but not for the others. The last is a false answer, which is
	// recorded only after an interruption.
	patchMarker      = "true"
	deprecatedMarker = `"deprecated"`
	oldWayMarker     = "false"
	// cutOffSuffix ends the lease token of an outcome while a step has run that has no entry.
	cutOffSuffix = "+interrupted"
)

var (
	undoKey    = entryKey{stepKind, "millrace:undo", 1}
	undoingKey = entryKey{stepKind, "millrace:undoing", 1}
	undoneKey  = entryKey{stepKind, "millrace:undone", 1}
)

// Key returns the name of a step, sleep, wait or call for one item of a loop: name[key]. A replay must visit the items in the same
// order, so sort those of a map. The key of an item must never change, and an empty one counts as none.
//
//	worker.Step(ctx, worker.Key("pay", seller.ID), pay)
func Key[K ~string | ~int | ~int32 | ~int64 | ~uint | ~uint32 | ~uint64](name string, key K) string {
	// A method String could change, or give two items one text.
	if value := reflect.ValueOf(key); value.Kind() == reflect.String {
		return name + "[" + value.String() + "]"
	}
	return fmt.Sprintf("%s[%d]", name, any(key))
}

// followUpOf names the undo or the rerun of the step at this position. All languages cut its name by UTF-16 units.
func followUpOf(name, suffix string, position int) entryKey {
	units := len(suffix)
	for at, letter := range name {
		if units += utf16.RuneLen(letter); units > nameMax {
			name = name[:at]
			break
		}
	}
	return entryKey{stepKind, name + suffix, uint32(position + 1)}
}

// receiveName is that of a receive with these sorted names. A hash stands for a list that is too long. All languages count
// UTF-16 units, but an old journal has counted characters.
func receiveName(names []string, isOld bool) string {
	name := "receive:" + strings.Join(names, ",")
	if letters := []rune(name); len(letters) > nameMax || (!isOld && len(utf16.Encode(letters)) > nameMax) {
		return fmt.Sprintf("receive:#%x", sha256.Sum256([]byte(name)))
	}
	return name
}
