// Package edition reads the option that chooses the recommended defaults of a year.
package edition

import (
	"fmt"
	"os"
	"strconv"
	"strings"
)

// Resolve returns the option, else the edition in MILLRACE_EDITION, else 0. It fails for one that this version does not know.
func Resolve(option int) (int, error) {
	name, given := "the edition", strconv.Itoa(option)
	if option == 0 {
		name = "MILLRACE_EDITION"
		given = strings.TrimSpace(os.Getenv(name))
	}
	switch given {
	case "":
		return 0, nil
	case "2027":
		return 2027, nil
	}
	return 0, fmt.Errorf("expected %s to be 2027, but got %q. A later edition needs a newer SDK", name, given)
}
