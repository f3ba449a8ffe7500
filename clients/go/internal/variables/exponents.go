// Writes very large floats with an exponent. The broker takes a number without one for an integer, and refuses it
// beyond 64 bits.

package variables

import (
	"math"
	"regexp"
	"strconv"
)

const (
	// From this size on, a broker takes a number only with an exponent. encoding/json writes one only from 1e21 on.
	exponentFrom = 1 << 64
	// Such a number has at least so many digits.
	longDigitsMin = 20
)

var stringOrNumber = regexp.MustCompile(`"(?:[^"\\]|\\.)*"|-?\d[\d.eE+-]*`)

// withExponents rewrites the floats beyond 64 bits in a valid JSON text. No number changes its value.
func withExponents(text []byte) []byte {
	if !hasLongDigits(text) {
		return text
	}
	return stringOrNumber.ReplaceAllFunc(text, func(token []byte) []byte {
		number, err := strconv.ParseFloat(string(token), 64)
		if err != nil || math.Abs(number) < exponentFrom || strconv.FormatFloat(number, 'f', -1, 64) != string(token) {
			return token
		}
		return strconv.AppendFloat(nil, number, 'e', -1, 64)
	})
}

// hasLongDigits spares ordinary variables the regular expression, which is slow.
func hasLongDigits(text []byte) bool {
	digits := 0
	for _, character := range text {
		digits++
		if character < '0' || character > '9' {
			digits = 0
		}
		if digits == longDigitsMin {
			return true
		}
	}
	return false
}
