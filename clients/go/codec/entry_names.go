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
	// digestHead begins the aliases of a journal in which all names are sealed.
	digestHead = secretMark + ":"
)

func (s *session) alias(name string) string {
	alias, _ := s.aliases.Load(name)
	text, _ := alias.(string)
	return cmp.Or(text, name)
}

func (s *session) ContinueJournal() { s.hasJournal.Store(true) }

func (s *session) PrepareEntry(ctx context.Context, name string, keys ...string) error {
	subject, _ := s.subjectOfStep(nil) // With sealed texts, an invalid one has failed the job already.
	if !s.hasJournal.Swap(true) && s.codec.sealsTexts && subject != "" {
		s.sealsAll.Store(true)
	}
	if s.sealsAll.Load() && subject != "" && s.alias(name) == name {
		digest, err := s.begin(ctx).nameDigest(name, subject)
		if err != nil {
			return err
		}
		s.aliases.LoadOrStore(name, digestHead+digest)
	}
	return s.checkKeys(true, keys...)
}

func (s *session) HideOpen(ctx context.Context, name string, isSleep bool) (variables.Entry, error) {
	// The sleep between two tries has the alias of its step.
	alias, sealsAll := s.alias(name), s.sealsAll.Load()
	if alias == name || (!sealsAll && !isSleep) {
		return variables.Entry{Name: name}, s.checkKeys(false, name)
	}
	if _, isHeld := s.names.Load(alias); isHeld || !sealsAll {
		return variables.Entry{Name: alias}, nil
	}
	return s.HideStep(ctx, variables.Entry{Name: name})
}

func (s *session) HideStep(ctx context.Context, step variables.Entry) (variables.Entry, error) {
	step.Message = s.SealText(step.Message, variables.MessageBytesMax)
	if s.alias(step.Name) == step.Name && !s.hasSecret(step.Name) {
		return step, s.checkKeys(false, step.Name)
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
	shown := s.Redact(step.Name)
	if len(shown) > shownBytesMax {
		shown = secretMark
	}
	s.aliases.LoadOrStore(step.Name, shown+"#"+rand.Text())
	step.Name, step.Value = s.alias(step.Name), aliasHead+strings.TrimSuffix(sealed+","+step.Value, ",")+"]"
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
		if strings.HasPrefix(entry.Name, digestHead) {
			s.sealsAll.Store(true)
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
