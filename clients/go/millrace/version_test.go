package millrace

import (
	"encoding/json"
	"os"
	"testing"
)

func TestTheVersionIsThatOfTheContract(t *testing.T) {
	text, err := os.ReadFile("../../../proto/package.json")
	if err != nil {
		t.Skip("the module is not in its repository")
	}
	var contract struct{ Version string }
	if err := json.Unmarshal(text, &contract); err != nil || contract.Version != version {
		t.Errorf("expected the version %s in version.go, but it has %s (%v)", contract.Version, version, err)
	}
}
