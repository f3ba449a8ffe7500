// The names of entries that only journals without an edition have.

package worker

import (
	"strings"
)

const (
	rerunName = "millrace:rerun"
	// expiryOccurrence is added to that of a wait for the step which says that its deadline has passed. Workers in other languages
	// skip that step like one of a codec.
	expiryOccurrence = 2 * holderOccurrence
)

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
