package variables

import (
	"encoding/json"
	"math"
	"testing"
)

func TestOnlyFloatsBeyond64BitsGetAnExponent(t *testing.T) {
	for want, value := range map[string]any{
		`1e+20`:                       1e20,
		`3e+20`:                       float32(3e20),
		`-1.8446744073709552e+19`:     -math.Pow(2, 64),
		`10000000000000000000`:        1e19,
		`18446744073709551615`:        uint64(math.MaxUint64),
		`100000000000000000001`:       json.Number("100000000000000000001"),
		`0.100000000000000000000`:     json.Number("0.100000000000000000000"),
		`"\" 100000000000000000000 "`: `" 100000000000000000000 `,
	} {
		got, err := Encode(map[string]any{"n": value})
		if err != nil || got != `{"n":`+want+`}` {
			t.Errorf("expected %s, but got %s, %v", want, got, err)
		}
	}
}
