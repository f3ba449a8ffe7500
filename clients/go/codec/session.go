// Encodes and decodes the values of one job, or of one call of the client.
//
// To "seal" is to encrypt with the key of a "subject", such as a customer, and to "open" is to decrypt. A sealed,
// binary or offloaded value travels as a JSON object, its "envelope". That of an offloaded value is a "reference".

package codec

import (
	"cmp"
	"context"
	"slices"
	"strings"
	"sync"
	"sync/atomic"

	"millrace.dev/clients/go/internal/variables"
)

// A session remembers the sealed values with which its job has arrived, to seal its results alike and to redact its
// messages.
type session struct {
	codec *Codec
	owner variables.Owner

	mu sync.Mutex
	// ofJob is the value of the job's subject variable.
	ofJob any
	// arrived has the subjects of the sealed values, by their names.
	arrived         map[string]map[string]bool
	firstSubject    string
	hasMoreSubjects bool
	// left are the references that were not loaded, and the values in lists whose key is gone.
	left map[envelope]bool
	// opened has the strings and numbers of the sealed values, which are redacted from messages.
	opened    map[string]bool
	fragments fragments
	// whole has Base64 forms, and the values that the fuzzy matcher fragments does not cover. A step whose name
	// contains one gets an alias.
	whole []string
	// valueNames has the variable name of each sealed value, by its letters and digits in lower case, to check ids
	// against.
	valueNames map[string]string
	// texts has the cached key of textSubject, if error messages and log lines are sealed.
	texts       *pass
	textSubject string

	// aliases maps the real names of steps to their aliases in the journal, and names is its inverse.
	aliases, names sync.Map
	// sealsAll: every journal entry gets an alias. An existing journal decides this, not the option: a worker does not
	// see pending sleeps, waits and calls, and would start them again under another name.
	sealsAll, hasJournal atomic.Bool
}

var _ variables.JobSession = (*session)(nil)

// note remembers an envelope that has arrived.
func (s *session) note(name string, e envelope, isLeft bool) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.arrived == nil {
		s.arrived, s.left = map[string]map[string]bool{}, map[envelope]bool{}
	}
	if isLeft {
		s.left[e] = true
	}
	if e.subject == "" {
		return
	}
	name = strings.ToLower(name)
	if s.arrived[name] == nil {
		s.arrived[name] = map[string]bool{}
	}
	s.arrived[name][e.subject] = true
	s.firstSubject = cmp.Or(s.firstSubject, e.subject)
	s.hasMoreSubjects = s.hasMoreSubjects || e.subject != s.firstSubject
}

// leftReference tells a reference of this job from data of the user that only looks like one.
func (s *session) leftReference(tree any) (envelope, bool) {
	members, _ := tree.(map[string]any)
	if members[member] == nil {
		return envelope{}, false
	}
	e, err := envelopeOf(members)
	s.mu.Lock()
	defer s.mu.Unlock()
	return e, err == nil && s.left[e]
}

// convert changes the tree of a JSON text.
func convert(text string, change func(tree any) (any, error)) (string, error) {
	tree, err := treeOf(text)
	if err != nil {
		return "", fail(Malformed, "expected JSON, but %w", err)
	}
	if tree, err = change(tree); err != nil {
		return "", err
	}
	changed, err := textOf(tree)
	return string(changed), err
}

func (s *session) Encode(ctx context.Context, value any) (string, error) {
	text, err := variables.Encode(value)
	if err != nil || text == "" {
		return "", err
	}
	if s.owner.JobLog == nil && strings.Contains(text, `"`+member+`":{`) {
		s.warnOnce(envelopeAsDataWarning)
	}
	p := s.begin(ctx)
	return convert(text, func(tree any) (any, error) {
		packed, err := mapVariables(variables.WithBytes(value, tree), p.pack)
		if err != nil {
			return nil, err
		}
		return p.writeVariables(renamed(packed, escaped))
	})
}

func (s *session) EncodeCall(ctx context.Context, value any) (string, error) {
	text, err := s.Encode(ctx, value)
	subject := s.subjectOfCalls()
	if err != nil || subject == "" {
		return text, err
	}
	return convert(cmp.Or(text, "{}"), func(tree any) (any, error) {
		if members, isObject := tree.(map[string]any); isObject && s.subjectIn(tree, "") == "" {
			members[inherited] = subject
		}
		return tree, nil
	})
}

func (s *session) EncodeResult(ctx context.Context, value any) (string, error) {
	text, err := variables.EncodeValue(value)
	if err != nil || text == "" {
		return "", err
	}
	p := s.begin(ctx)
	return convert(text, func(tree any) (any, error) {
		packed, err := p.pack("", variables.WithBytes(value, tree))
		if err != nil {
			return nil, err
		}
		// A step's result has no variable name that could say whether it is secret, so it is sealed whenever the job
		// has a subject.
		subject, err := s.subjectOfStep(packed)
		if err != nil {
			return nil, err
		}
		return p.write(packed, subject, nil, s.codec.inlineBytesMax)
	})
}

func (s *session) Decode(ctx context.Context, text string) (string, error) {
	if !strings.Contains(text, member) && !strings.Contains(text, inherited) {
		return text, nil
	}
	return convert(text, func(tree any) (any, error) { return s.begin(ctx).readVariables(tree, load) })
}

func (s *session) DecodeResult(ctx context.Context, text string) (string, error) {
	if !strings.Contains(text, member) && !strings.Contains(text, inherited) {
		return text, nil
	}
	return convert(text, func(tree any) (any, error) { return s.begin(ctx).read("", withoutInherited(tree), load) })
}

func (s *session) DecodeJob(ctx context.Context, text string, declared []string) (string, error) {
	references := load
	if len(declared) == 0 {
		references = leave
	}
	opened, err := convert(text, func(tree any) (any, error) {
		read, err := s.begin(ctx).readVariables(tree, references)
		s.mu.Lock()
		defer s.mu.Unlock()
		s.ofJob = s.subjectOfJob(read, tree)
		if members, _ := read.(map[string]any); references == load && !slices.Contains(declared, s.codec.encrypt.Subject) {
			delete(members, s.codec.encrypt.Subject)
		}
		return read, err
	})
	if err == nil && s.codec.sealsTexts {
		err = s.prepareTexts(ctx)
	}
	return opened, err
}

func (s *session) Load(ctx context.Context, text string, target any) (string, error) {
	if !strings.Contains(text, member) {
		return text, nil
	}
	p := s.begin(ctx)
	return convert(text, func(tree any) (any, error) {
		return mapVariables(tree, func(name string, part any) (any, error) {
			if !variables.Reads(target, name) {
				return part, nil
			}
			return p.loadLeft(name, part)
		})
	})
}
