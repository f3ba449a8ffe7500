// The fields of an "envelope", and their validation. An envelope is the JSON object {"millrace:codec": fields} that the
// codec sends in place of a value that is binary, encrypted ("sealed"), or offloaded to an object store (a
// "reference"). A sealed value names its "subject": the owner of the key, such as a customer. The format is in
// docs/reference/codec-format.md.

package codec

import (
	"encoding/base64"
	"encoding/json"
	"regexp"
	"strings"
	"unicode/utf8"

	"millrace.dev/clients/go/internal/variables"
)

const (
	member          = variables.EnvelopeMember
	jsonType        = "json"
	bytesType       = "bytes"
	keyBytes        = 32
	subjectBytesMax = 256
	contentBytesMax = 256 << 20
)

var (
	keyIDForm    = regexp.MustCompile(`^[A-Za-z0-9._-]{1,64}$`)
	objectIDForm = regexp.MustCompile(`^[0-9a-f]{32}$`)
	digestForm   = regexp.MustCompile(`^[0-9a-f]{64}$`)
)

// An envelope has a subject if it is sealed, and an object if it is a reference.
type envelope struct {
	kind, subject, key string
	data               string
	object, sha256     string
	size               int64
}

// MarshalJSON writes the envelope with its one member.
func (e envelope) MarshalJSON() ([]byte, error) {
	fields := map[string]any{"v": 1, "type": e.kind}
	if e.subject != "" {
		fields["subject"], fields["key"] = e.subject, e.key
	}
	if e.object == "" {
		fields["data"] = e.data
	} else {
		fields["object"], fields["size"], fields["sha256"] = e.object, e.size, e.sha256
	}
	return json.Marshal(map[string]any{member: fields})
}

// envelopeOf checks an object that has the member.
func envelopeOf(members map[string]any) (envelope, error) {
	fields, _ := members[member].(map[string]any)
	text := func(name string) string { value, _ := fields[name].(string); return value }
	has := func(name string) bool { _, isThere := fields[name]; return isThere }
	e := envelope{kind: text("type"), subject: text("subject"), key: text("key"), data: text("data"), object: text("object")}
	switch {
	case len(members) > 1:
		return e, malformed("it has more members than " + member)
	case fields["v"] != json.Number("1"):
		return e, malformed("its version is not 1; a newer codec may have written it")
	case e.kind != jsonType && e.kind != bytesType:
		return e, malformed("its type is unknown")
	case (has("subject") || has("key")) && !(isSubject(e.subject) && keyIDForm.MatchString(e.key)):
		return e, malformed("its subject or key is invalid")
	case !has("object"):
		// Line ends are checked separately, because Go's decoder skips them.
		_, err := base64.StdEncoding.DecodeString(e.data)
		if _, isText := fields["data"].(string); !isText || err != nil || strings.ContainsAny(e.data, "\r\n") {
			return e, malformed("its data is no Base64")
		}
		return e, nil
	case has("data"):
		return e, malformed("it has both data and an object")
	}
	number, _ := fields["size"].(json.Number)
	size, err := number.Int64()
	e.size, e.sha256 = size, text("sha256")
	if err != nil || size < 0 || size > contentBytesMax || !objectIDForm.MatchString(e.object) || !digestForm.MatchString(e.sha256) {
		return e, malformed("its reference is invalid")
	}
	return e, nil
}

func isSubject(text string) bool {
	return text != "" && len(text) <= subjectBytesMax && utf8.ValidString(text)
}

// escaped keeps a name of the user from being taken for that of an envelope.
func escaped(name string) string {
	if strings.TrimRight(name, "~") == member {
		return name + "~"
	}
	return name
}

func unescaped(name string) string {
	if strings.TrimRight(name, "~") == member {
		return strings.TrimSuffix(name, "~")
	}
	return name
}
