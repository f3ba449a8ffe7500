// Package format has the version of the data format in which this SDK writes runs, journals and outbox rows. Data of
// old releases has format 0.
package format

import "fmt"

// Current is the value of the fields named "edition" on the wire and in stored data.
const Current = 2027

// OfCallWithUndo replaces Current in a call that has an undo, so that a broker which would ignore the undo refuses the
// call.
const OfCallWithUndo = 2028

// CheckEdition validates the option Edition, which has no effect: it must be unset or Current.
func CheckEdition(edition int) error {
	if edition != 0 && edition != Current {
		return fmt.Errorf("expected no Edition or %d, but got %d. Remove the option: it has no effect", Current, edition)
	}
	return nil
}
