// Package format has the number by which stored runs, journals and outbox rows are told from those of format 0.
package format

import "fmt"

// Current is the value of the fields named "edition" on the wire and in stored data.
const Current = 2027

// OfCallWithUndo is what such a call names in place of Current, so that a broker which would ignore the undo refuses it.
const OfCallWithUndo = 2028

// CheckEdition refuses any value of the ignored option Edition but the one that it has had.
func CheckEdition(edition int) error {
	if edition != 0 && edition != Current {
		return fmt.Errorf("expected no Edition or %d, but got %d. Remove the option: it has no effect", Current, edition)
	}
	return nil
}
