// The names of entries. A key is part of the name, so brokers, codecs and other workers need not know about keys.

package worker

import (
	"fmt"
	"reflect"
	"strings"
	"unicode/utf16"
)

const (
	// nameMax is the longest name of a use, in characters.
	nameMax     = 256
	patchPrefix = "millrace:patch:"
	rerunName   = "millrace:rerun"
	restartName = "millrace:restart"
	// expiryOccurrence is added to that of a wait for the step which says that its deadline has passed. Workers in other languages
	// skip that step like one of a codec.
	expiryOccurrence = 2 * holderOccurrence
)

var (
	undoKey    = entryKey{stepKind, "millrace:undo", 1}
	undoingKey = entryKey{stepKind, "millrace:undoing", 1}
	undoneKey  = entryKey{stepKind, "millrace:undone", 1}
)

// Key returns the name of a step, sleep, wait or call for one item of a loop: name[key]. Such a loop may come in another order in a
// replay, as one over a map does. The key of an item must never change, and an empty one counts as none.
//
//	worker.Step(ctx, worker.Key("pay", seller.ID), pay)
func Key[K ~string | ~int | ~int32 | ~int64 | ~uint | ~uint32 | ~uint64](name string, key K) string {
	// A method String could change, or give two items one text.
	if value := reflect.ValueOf(key); value.Kind() == reflect.String {
		return name + "[" + value.String() + "]"
	}
	return fmt.Sprintf("%s[%d]", name, any(key))
}

// split is the opposite of Key. family stands for all entries of the kind and the bare name.
func (k entryKey) split() (family entryKey, item string) {
	if base, rest, _ := strings.Cut(k.name, "["); strings.HasSuffix(rest, "]") {
		return entryKey{kind: k.kind, name: base}, strings.TrimSuffix(rest, "]")
	}
	return entryKey{kind: k.kind, name: k.name}, ""
}

// rerunMarkOf says that the failure at this position has ended an attempt. As a step, it would renew the attempts of the job.
func rerunMarkOf(position int) entryKey { return entryKey{sleepKind, rerunName, uint32(position + 1)} }

func expiryOf(wait entryKey) entryKey {
	return entryKey{stepKind, wait.name, expiryOccurrence + wait.occurrence}
}

// sequelOf names the rerun or the undo of the step at this position. All languages cut its name by UTF-16 units.
func sequelOf(name, suffix string, position int) entryKey {
	units := len(suffix)
	for at, letter := range name {
		if units += utf16.RuneLen(letter); units > nameMax {
			name = name[:at]
			break
		}
	}
	return entryKey{stepKind, name + suffix, uint32(position + 1)}
}
