// Keeps encrypted ("sealed") values out of the names in a job's journal, which records its durable steps, sleeps, waits
// and calls. The broker stores these names in plain text. So an entry whose name contains a sealed value is written
// under an alias, and its real name is encrypted into the entry's value. With WithSealedTexts, every entry gets an
// alias. The key is that of the job's subject, such as a customer.
//
// An "open" entry is a sleep, wait or call. It has no value for its real name, so an extra step that holds the name
// precedes it. See "Names of steps" in docs/reference/codec-format.md.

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
	// aliasHead begins the value of an aliased step. An older codec refuses version 2, as it must: it would miss the
	// step, and run it again.
	aliasHead = `[{"` + member + `":{"v":2}},`
	// shownBytesMax is the longest redacted name that an alias shows. It leaves room for the random suffix.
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
	// The backoff sleep between two tries of a step has that step's alias.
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
