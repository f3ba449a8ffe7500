// Keeps sealed values out of the texts that the broker must match. See "Keys" in docs/reference/codec-format.md.

package codec

import (
	"cmp"
	"strings"
	"unicode"
	"unicode/utf8"

	"millrace.dev/clients/go/internal/variables"
)

const (
	// A key could contain a value below keyPartLengthMin by chance, so that one counts only as the whole key.
	keyPartLengthMin = 8
	// Values beyond keyValueLengthMax are not looked for in keys.
	keyValueLengthMax = 256
)

func folded(text string) string {
	isOther := func(r rune) bool { return !unicode.IsLetter(r) && !unicode.IsNumber(r) }
	return strings.Join(strings.FieldsFunc(strings.ToLower(text), isOther), "")
}

// noteForKeys remembers the value of a sealed name. The session is locked.
func (s *session) noteForKeys(name, value string) {
	if utf8.RuneCountInString(value) > keyValueLengthMax {
		return
	}
	if form := folded(value); utf8.RuneCountInString(form) >= secretLengthMin {
		s.valueNames[form] = name
	}
}

// nameIn returns the name of a sealed value that a key has for certain.
func (s *session) nameIn(key string) string {
	s.mu.Lock()
	defer s.mu.Unlock()
	form := folded(key)
	for value, name := range s.valueNames {
		if form == value || (utf8.RuneCountInString(value) >= keyPartLengthMin && strings.Contains(form, value)) {
			return name
		}
	}
	return ""
}

// noteSealed notes the values that will be sealed. It has the form that mapParts takes.
func (s *session) noteSealed(name string, tree any) (any, error) {
	if !s.IsSealed(name) {
		return mapParts(tree, name, s.noteSealed)
	}
	s.noteSecrets(name, tree)
	return tree, nil
}

func (s *session) CheckKeys(values any, keys ...string) error {
	if cmp.Or(keys...) == "" || s.codec.encrypt.Keys == nil {
		return nil
	}
	// Encode refuses what cannot be written.
	text, _ := variables.Encode(values)
	tree, _ := treeOf(text)
	_, _ = s.noteSealed("", tree)
	return s.checkKeys(true, keys...)
}

// checkKeys fails for a certain match if it refuses, and warns of any other.
func (s *session) checkKeys(refuses bool, keys ...string) error {
	for _, key := range keys {
		name := s.nameIn(key)
		if name != "" && refuses {
			return fail(Malformed, "expected no sealed value in an id, key, tag, code or message name, which stays plain, "+
				"but found that of %q. Use an id that is no secret, such as the subject", name)
		}
		if name != "" || s.hasSecret(key) {
			s.warnOnce(plainKeyWarning)
		}
	}
	return nil
}
