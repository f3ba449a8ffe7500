package variables

import (
	"encoding/hex"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"reflect"
	"testing"
	"time"
)

type clip struct {
	Content []byte        `json:"content"`
	Length  time.Duration `json:"length"`
}

func expectForm[T any](t *testing.T, value T, want string, also ...string) {
	t.Helper()
	if got, err := EncodeValue(InStandardForm(value)); got != want {
		t.Errorf("expected %s, but got %s, %v", want, got, err)
	}
	for _, text := range append(also, want) {
		var read T
		if err := Decode(text, &read); err != nil || !reflect.DeepEqual(read, value) {
			t.Errorf("expected %v from %s, but got %v, %v", value, text, read, err)
		}
	}
}

func TestSharedDurationsAndBytes(t *testing.T) {
	var file struct {
		Durations []struct {
			Nanos int64 `json:",string"`
			Text  string
			Also  []string
		}
		NoDurations []string
		Bytes       []struct{ Hex, Text string }
	}
	text, err := os.ReadFile("../../../../proto/result-cases.json")
	if err := errors.Join(err, json.Unmarshal(text, &file)); err != nil || len(file.Durations) == 0 {
		t.Fatal(err)
	}
	for _, one := range file.Durations {
		for index, text := range one.Also {
			one.Also[index] = fmt.Sprintf("%q", text)
		}
		expectForm(t, time.Duration(one.Nanos), fmt.Sprintf("%q", one.Text), append(one.Also, fmt.Sprint(one.Nanos))...)
	}
	for _, text := range append(file.NoDurations, "P106752D", "P106751DT24H") {
		if Decode(fmt.Sprintf(`{"length":%q}`, text), new(clip)) == nil {
			t.Errorf("expected a refusal of %q", text)
		}
	}
	for _, one := range file.Bytes {
		content, _ := hex.DecodeString(one.Hex)
		expectForm(t, clip{Content: content}, fmt.Sprintf(`{"content":%q,"length":"PT0S"}`, one.Text))
	}
}

type withDefaults struct{ Wait time.Duration }

func (w *withDefaults) UnmarshalJSON(text []byte) error {
	type plain withDefaults
	return json.Unmarshal(text, (*plain)(w))
}

func TestTheDeclaredTypeDecidesTheFormOfADuration(t *testing.T) {
	type plan struct {
		clip
		Count  int64
		Limits map[string][]*time.Duration
		Own    withDefaults
		Quoted time.Duration `json:",string"`
		Text   string
	}
	second := time.Second
	value := plan{clip{Length: second}, 1<<63 - 1, map[string][]*time.Duration{"a": {&second, nil}}, withDefaults{5}, 7, "PT1S"}
	earlier, _ := Encode(value)
	expectForm(t, value,
		`{"Count":9223372036854775807,"Limits":{"a":["PT1S",null]},"Own":{"Wait":5},"Quoted":"7","Text":"PT1S","content":null,"length":"PT1S"}`, earlier)

	cycle := map[string]any{}
	cycle["self"] = cycle
	if _, err := Encode(InStandardForm(cycle)); err == nil {
		t.Error("expected the refusal of a cycle")
	}
}
