// Keeps sealed values out of the names of journal entries. See "Names of steps" in docs/reference/codec-format.md.

package codec

import (
	"cmp"
	"context"
	"crypto/rand"
	"encoding/json"
	"strings"

	"millrace.dev/clients/go/internal/variables"
)

const (
	// An earlier codec refuses the version in aliasHead.
	aliasHead = `[{"` + member + `":{"v":2}},`
	// shownBytesMax leaves room for the random part of an alias.
	shownBytesMax = 200
)

func (s *session) Alias(name string) string {
	alias, _ := s.aliases.Load(name)
	text, _ := alias.(string)
	return cmp.Or(text, name)
}

func (s *session) HideStep(ctx context.Context, step variables.Entry) (variables.Entry, error) {
	step.Message = s.SealText(step.Message, variables.MessageBytesMax)
	// An earlier worker would not find the alias, and run the step again. So it takes the option.
	if !s.codec.sealsTexts || !s.HasSecret(step.Name) {
		return step, nil
	}
	subject, err := s.subjectOfStep(nil)
	if err != nil {
		return step, err
	}
	var result map[string]struct{ Subject string }
	_ = json.Unmarshal([]byte(step.Value), &result) // Without a sealed result the job's subject counts.
	sealed, err := s.begin(ctx).sealText(step.Name, cmp.Or(result[member].Subject, subject))
	if err != nil {
		return step, err
	}
	s.warnOnce(sealedNameWarning)
	shown := s.Redact(step.Name)
	if len(shown) > shownBytesMax {
		shown = secretMark
	}
	s.aliases.LoadOrStore(step.Name, shown+"#"+rand.Text())
	step.Name, step.Value = s.Alias(step.Name), aliasHead+strings.TrimSuffix(sealed+","+step.Value, ",")+"]"
	return step, nil
}

func (s *session) Reveal(ctx context.Context, entry variables.Entry) (_ variables.Entry, err error) {
	if strings.HasPrefix(entry.Value, aliasHead) {
		var parts [3]json.RawMessage
		if json.Unmarshal([]byte(entry.Value), &parts) != nil {
			return entry, malformed("its content is no JSON")
		}
		name, err := s.begin(ctx).openText(string(parts[1]))
		if err != nil {
			return entry, err
		}
		s.names.Store(entry.Name, name)
		s.aliases.LoadOrStore(name, entry.Name)
		entry.Value = string(parts[2])
	}
	if name, isAlias := s.names.Load(entry.Name); isAlias {
		entry.Name = name.(string)
	}
	if s.codec.sealsTexts {
		entry.Message, err = s.begin(ctx).openText(entry.Message)
	}
	return entry, err
}
