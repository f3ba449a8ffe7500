// Remembers the encrypted ("sealed") values that a job has decrypted ("opened"), and redacts them from its error
// messages and log lines, which the broker stores in plain text. See "Texts" in docs/reference/codec-format.md.

package codec

import (
	"encoding/base64"
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"strings"
	"unicode"
	"unicode/utf8"
)

const (
	secretMark = "<sealed>"
	// Shorter values would match by chance. The result of a step has no name that says it is secret, and
	// often has common words.
	secretLengthMin = 4
	resultLengthMin = 8
	// A truncated value is redacted too, if at least headLength of its first characters appear.
	headLength = 16
	// A value with so many bytes is recognized in Base64.
	base64BytesMin, base64BytesMax = 5, 256
)

func mayBeEscaped(r rune) bool { return strings.ContainsRune(`"'\`, r) || unicode.IsControl(r) }

// noteSecrets takes the payload of a sealed value. One without a name is the result of a step.
func (s *session) noteSecrets(name string, tree any) {
	switch value := tree.(type) {
	case json.Number:
		s.noteSecrets(name, string(value))
	case string:
		least := secretLengthMin
		if name == "" {
			least = resultLengthMin
		}
		s.mu.Lock()
		defer s.mu.Unlock()
		for _, text := range append(strings.FieldsFunc(value, mayBeEscaped), value) {
			if utf8.RuneCountInString(text) >= least {
				s.opened[text] = true
			}
		}
		if name != "" && s.opened[value] {
			s.notePersonal(value)
			s.noteForKeys(name, value)
		}
	case []any:
		for _, item := range value {
			s.noteSecrets(name, item)
		}
	case map[string]any:
		if value[member] == nil {
			s.noteSecrets(name, slices.Collect(maps.Values(value)))
		}
	}
}

// notePersonal remembers the other forms in which a value is recognized: its fragments, and its Base64. The session is
// locked.
func (s *session) notePersonal(value string) {
	if !s.fragments.add(value) {
		s.whole = append(s.whole, value)
	}
	if len(value) < base64BytesMin || len(value) > base64BytesMax {
		return
	}
	// Inside longer data, the value can have three byte alignments. For each, take the Base64 characters that do not
	// depend on neighbouring bytes.
	for shift := range 3 {
		shifted := append(make([]byte, shift), value...)
		for _, alphabet := range []*base64.Encoding{base64.StdEncoding, base64.URLEncoding} {
			if form := alphabet.EncodeToString(shifted)[(shift*4+2)/3 : len(shifted)*4/3]; !s.opened[form] {
				s.opened[form], s.whole = true, append(s.whole, form)
			}
		}
	}
}

func (s *session) Redact(text string) string {
	s.mu.Lock()
	secrets := slices.SortedFunc(maps.Keys(s.opened), func(a, b string) int { return len(b) - len(a) })
	s.mu.Unlock()
	for _, secret := range secrets {
		text = strings.ReplaceAll(text, secret, secretMark)
	}
	for _, secret := range secrets {
		head := fmt.Sprintf("%.*s", headLength, secret)
		if head == secret {
			continue
		}
		parts := strings.Split(text, head)
		for index := 1; index < len(parts); index++ {
			parts[index] = behind(parts[index], secret[len(head):])
		}
		text = strings.Join(parts, secretMark)
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.fragments.redact(text)
}

func (s *session) hasSecret(name string) bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.fragments.redact(name) != name || slices.ContainsFunc(s.whole, func(value string) bool { return strings.Contains(name, value) })
}

// behind returns text without the beginning that it shares with other.
func behind(text, other string) string {
	for _, r := range other {
		rest, isSame := strings.CutPrefix(text, string(r))
		if !isSame {
			break
		}
		text = rest
	}
	return text
}
