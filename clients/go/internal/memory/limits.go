// The real broker's limits on variables, which the in-memory test broker enforces too.

package memory

import (
	"encoding/json"
	"strconv"
	"strings"

	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"
)

// checkVariables refuses the JSON that a broker would. name says whose it is, such as "an input".
func checkVariables(name, text string) error {
	if len(text) > inputBytesMax {
		return status.Errorf(codes.InvalidArgument, "expected %s of at most %d bytes, but got %d. Keep large data elsewhere, as a codec does",
			name, inputBytesMax, len(text))
	}
	decoder := json.NewDecoder(strings.NewReader(text))
	decoder.UseNumber()
	for token, err := decoder.Token(); err == nil; token, err = decoder.Token() {
		if number, ok := token.(json.Number); ok && !strings.ContainsAny(string(number), ".eE") {
			if _, err := strconv.ParseUint(strings.TrimPrefix(string(number), "-"), 10, 64); err != nil {
				return status.Errorf(codes.InvalidArgument, "expected %s with integers of at most 64 bits, but got %.40s. Send it as a string", name, number)
			}
		}
	}
	return nil
}
