// Names the entries of a job's journal, the broker's record of the handler's durable steps, sleeps, waits and calls. An entry is identified
// by its kind, its name and its occurrence, which counts the uses of that name from 1. The key of a loop's item is part of the name, so
// brokers, codecs and other workers need not know about keys. Names that begin with "millrace:" are those of the SDK's own entries.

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
	// The values of the entry that records a patch, which guards a change of the code (see Patched). A replay must ask for an entry with
	// patchMarker, but need not for the others. oldWayMarker is the answer false, which is recorded only after an interrupted attempt.
	patchMarker      = "true"
	deprecatedMarker = `"deprecated"`
	oldWayMarker     = "false"
	// cutOffSuffix is appended to the lease token of an outcome, to tell the broker that a step has begun whose result is not recorded.
	cutOffSuffix = "+interrupted"
)

var (
	// The entries around undos (compensations): the worker announces that it has steps with an undo, the broker asks for the undos, and the
	// worker reports that all have run.
	undoKey    = entryKey{stepKind, "millrace:undo", 1}
	undoingKey = entryKey{stepKind, "millrace:undoing", 1}
	undoneKey  = entryKey{stepKind, "millrace:undone", 1}
)

// Key returns the name of a step, sleep, wait or call for one item of a loop: name[key]. A replay must visit the items in the same
// order, so sort those of a map. The key of an item must never change, and an empty one counts as none.
//
//	worker.Step(ctx, worker.Key("pay", seller.ID), pay)
func Key[K ~string | ~int | ~int32 | ~int64 | ~uint | ~uint32 | ~uint64](name string, key K) string {
	// The key's String method is bypassed: it could change between releases, or give two items the same text.
	if value := reflect.ValueOf(key); value.Kind() == reflect.String {
		return name + "[" + value.String() + "]"
	}
	return fmt.Sprintf("%s[%d]", name, any(key))
}

// followUpOf returns the key of an entry about the step at this position, such as "pay (undo)". A long name is cut by UTF-16 units, as in
// all other languages.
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

// receiveName returns the name of the entry that waits for these sorted message names. A hash replaces a list that is too long. All
// languages count UTF-16 units, but earlier Go releases counted characters, which isOld keeps for their journals.
func receiveName(names []string, isOld bool) string {
	name := "receive:" + strings.Join(names, ",")
	if letters := []rune(name); len(letters) > nameMax || (!isOld && len(utf16.Encode(letters)) > nameMax) {
		return fmt.Sprintf("receive:#%x", sha256.Sum256([]byte(name)))
	}
	return name
}
