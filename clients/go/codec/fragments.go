// Redacts a secret value from a message even if a library has escaped it, cut it, added spaces or changed its case.
// Only letters and digits are compared, and any 8 consecutive ones of the value (a "fragment") count as a match.

package codec

import (
	"regexp"
	"strings"
)

const (
	// A fragment has lettersMax letters and digits. A value with fewer is one fragment, and below lettersMin it is
	// ignored.
	lettersMin, lettersMax = 5, 8
	// Longer values are probably prose, whose fragments would match almost any message.
	valueLettersMax = 256
	fragmentsMax    = 500_000
)

// Escapes are skipped, as are the characters that they stand for.
var escapeOrLetter = regexp.MustCompile(`(?i:%[\da-f]{2}|\\x[\da-f]{2}|\\u[\da-f]{4})|[\da-zA-Z]`)

type fragments map[string]bool

// add reports whether the value is recognized from now on.
func (known fragments) add(value string) bool {
	letters, _ := lettersOf(value, valueLettersMax+1)
	if len(letters) < lettersMin || len(letters) > valueLettersMax || len(known) >= fragmentsMax {
		return false
	}
	length := min(len(letters), lettersMax)
	for at := 0; at+length <= len(letters); at++ {
		known[letters[at:at+length]] = true
	}
	return true
}

func (known fragments) redact(text string) string {
	if len(known) == 0 {
		return text
	}
	letters, places := lettersOf(text, -1)
	var kept []string
	from := 0
	for at, place := range places {
		for end := at + lettersMin; end <= min(at+lettersMax, len(letters)); end++ {
			if !known[letters[at:end]] {
				continue
			}
			if place >= from {
				kept = append(kept, text[from:place])
			}
			from = max(from, places[end-1]+1)
		}
	}
	return strings.Join(append(kept, text[from:]), secretMark)
}

func lettersOf(text string, countMax int) (string, []int) {
	var letters []byte
	var places []int
	for _, found := range escapeOrLetter.FindAllStringIndex(text, countMax) {
		if found[1] == found[0]+1 {
			letters, places = append(letters, text[found[0]]), append(places, found[0])
		}
	}
	return strings.ToLower(string(letters)), places
}
