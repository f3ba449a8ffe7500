// Keeps encrypted ("sealed") values out of identifiers such as ids, correlation keys and tags, here called "keys". The
// broker must compare these, so they are sent in plain text, and would leak the value. Both sides are compared by their
// letters and digits in lower case. See "Keys" in docs/reference/codec-format.md.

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

// nameIn returns the variable name of a sealed value that the key certainly contains, or "".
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
	// Errors are ignored here, because Encode reports them afterwards.
	text, _ := variables.Encode(values)
	tree, _ := treeOf(text)
	_, _ = s.noteSealed("", tree)
	return s.checkKeys(true, keys...)
}

// checkKeys fails if refuses is set and a key certainly contains a sealed value. It warns of any other match.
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
