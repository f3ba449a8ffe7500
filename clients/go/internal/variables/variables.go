// Package variables converts Go values to the JSON objects of the contract, and back.
package variables

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"reflect"
	"strings"
	"unicode/utf8"
)

// Encode writes a value as a JSON object. A nil value becomes an empty text, which the gateway reads
// as an object without members. A value that would not arrive as it is gives an error with its place.
func Encode(value any) (string, error) {
	text, err := EncodeValue(value)
	if text != "" && text[0] != '{' {
		return "", fmt.Errorf("%w, but got %T", ErrNoObject, value)
	}
	return text, err
}

// EncodeValue is Encode for any JSON value.
func EncodeValue(value any) (string, error) {
	if value == nil {
		return "", nil
	}
	text, err := json.Marshal(value)
	if err != nil || mayHaveLoss(text) {
		if loss := checkLosses(value); loss != nil {
			return "", loss
		}
	}
	if err != nil {
		return "", fmt.Errorf("expected variables that can be written as JSON, but %w", err)
	}
	text = bytes.TrimSpace(text)
	if string(text) == "null" {
		return "", nil
	}
	if !utf8.Valid(text) {
		return "", fmt.Errorf("expected variables in UTF-8, but the JSON of this %T has other bytes. Check its json.RawMessage or MarshalJSON", value)
	}
	return string(withExponents(text)), nil
}

// Decode reads a JSON object. Numbers without a Go type keep all their digits: they are a
// json.Number.
func Decode(text string, target any) error {
	if text == "" {
		text = "{}"
	}
	err := decode(text, target)
	if refusesDuration(err) {
		err = decode(string(withNanoseconds(json.RawMessage(text), reflect.TypeOf(target))), target)
	}
	return err
}

func decode(text string, target any) error {
	decoder := json.NewDecoder(strings.NewReader(text))
	decoder.UseNumber()
	if err := decoder.Decode(target); err != nil {
		return err
	}
	if strings.TrimSpace(text[decoder.InputOffset():]) != "" {
		return errors.New("there is text behind the JSON object")
	}
	return checkTarget(text, target)
}
