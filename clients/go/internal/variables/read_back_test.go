package variables

import (
	"encoding/json"
	"fmt"
	"math/big"
	"net/netip"
	"strings"
	"sync"
	"testing"
	"time"
	_ "time/tzdata"

	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/types/known/timestamppb"
)

type price struct {
	Currency string
	cents    int
}

type writeOnly struct{ cents int }

func (w writeOnly) MarshalJSON() ([]byte, error) {
	return json.Marshal(map[string]int{"amount": w.cents})
}

func readBackOf[T any](value T) string {
	change, err := ReadBack(value)
	return fmt.Sprintf("change: %s, loss: %v", change, err)
}

func TestReadBack(t *testing.T) {
	berlin, _ := time.LoadLocation("Europe/Berlin")
	type whole struct {
		price
		mu      sync.Mutex
		Skipped int   `json:"-"`
		Empty   []int `json:",omitempty"`
		Times   []time.Time
		Large   *big.Int
		Raw     json.RawMessage
		Hosts   map[netip.Addr][]byte
		Any     any
	}
	intact := &whole{
		price: price{Currency: "EUR"}, Skipped: 1, Empty: []int{}, Times: []time.Time{time.Now(), time.Now().In(time.FixedZone("", 3600))},
		Large: big.NewInt(7), Raw: []byte(`{ "a": 1 }`), Hosts: map[netip.Addr][]byte{netip.IPv6Loopback(): {1}},
		Any: map[string]any{"count": 1, "at": time.Now(), "price": price{Currency: "EUR"}},
	}
	intact.mu.Lock()
	defer intact.mu.Unlock()
	type shadowing struct {
		price
		Currency string
		cache    *price
	}
	for want, got := range map[string]string{
		"change: , loss: <nil>":                      readBackOf(intact),
		"but result.0.a.cents is not exported":       readBackOf([]map[string]*price{{"a": {"EUR", 1}}}),
		"but result.cents is not exported":           readBackOf[any](price{"EUR", 1}),
		"but result.price.Currency comes back empty": readBackOf(shadowing{price: price{Currency: "EUR"}}),
		"but result comes back empty":                readBackOf(writeOnly{1}),
		"Use a concrete type":                        readBackOf[fmt.Stringer](time.Second),
		"change: result.cache is not exported":       readBackOf(shadowing{cache: &price{}}),
		"change: result comes back without its":      readBackOf(time.Now().In(berlin)),
	} {
		if !strings.Contains(got, want) {
			t.Errorf("expected %q, but got %q", want, got)
		}
	}
}

func TestEverydayValuesReadBackUnchanged(t *testing.T) {
	type scratch struct {
		Skipped int   `json:"-"`
		Items   []int `json:",omitempty"`
	}
	type guarded struct {
		Name  string
		mu    *sync.RWMutex
		inner scratch
	}
	message := timestamppb.Now()
	proto.Size(message) // It fills unexported fields.
	for name, got := range map[string]string{
		"local time":         readBackOf(time.Now()),
		"large integer":      readBackOf(new(big.Int).Lsh(big.NewInt(1), 70)),
		"computed zero":      readBackOf(new(big.Int).Sub(big.NewInt(7), big.NewInt(7))),
		"protobuf":           readBackOf(message),
		"any":                readBackOf[any]([]any{1, int64(1) << 60, 0.5, message, []int{}, []int(nil)}),
		"pointer to a mutex": readBackOf(guarded{Name: "a", mu: new(sync.RWMutex)}),
		"hidden empty slice": readBackOf(guarded{Name: "a", inner: scratch{Items: []int{}}}),
		"array":              readBackOf([1]scratch{{Skipped: 1}}),
	} {
		if got != "change: , loss: <nil>" {
			t.Errorf("%s: got %s", name, got)
		}
	}
}
