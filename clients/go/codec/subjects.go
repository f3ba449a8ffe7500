// Decides which members the codec encrypts ("seals"), and with the key of which "subject": the owner of the data, such
// as a customer. The subject is normally the value of a configured variable, such as customerId. See "The subject" in
// docs/reference/codec-format.md.

package codec

import (
	"encoding/json"
	"math"
	"slices"
	"strconv"
	"strings"
)

// exactFloatMax is the largest whole number that all languages read from a fraction or an exponent.
const exactFloatMax = 1<<53 - 1

// inherited is the variable in which a job passes its subject on to a job or process that it calls. No handler sees it.
const inherited = "millrace:subject"

// subjectIn returns the subject variable of an object, or else around.
func (s *session) subjectIn(tree, around any) any {
	members, _ := tree.(map[string]any)
	if own := members[s.codec.encrypt.Subject]; own != nil && s.codec.encrypt.Keys != nil {
		return own
	}
	return around
}

// subjectOfPass returns the subject of one iteration of a multi-instance activity, which also sees the list with the
// subjects of all other iterations. It is the subject that the top-level variables name, if there is exactly one. tree
// is still encoded.
func (s *session) subjectOfPass(tree any) (only any) {
	members, _ := tree.(map[string]any)
	if members["loopCounter"] == nil || s.codec.encrypt.Keys == nil {
		return nil
	}
	for _, value := range members {
		record, _ := value.(map[string]any)
		fields, _ := record[member].(map[string]any)
		subject, err := s.subjectText(s.subjectIn(record, fields["subject"]))
		if err != nil {
			continue
		}
		if only != nil && only != subject {
			return nil
		}
		only = subject
	}
	return only
}

// subjectOfJob takes the job's variables both decoded (read) and encoded (tree). The session is locked.
func (s *session) subjectOfJob(read, tree any) any {
	if own := s.subjectIn(read, ""); own != "" {
		return own
	}
	if ofPass := s.subjectOfPass(tree); ofPass != nil || s.firstSubject != "" || s.codec.encrypt.Keys == nil {
		return ofPass
	}
	members, _ := tree.(map[string]any)
	return members[inherited]
}

// IsSealed ignores letter case, as encoding/json does when it fills a field.
func (s *session) IsSealed(name string) bool {
	if name == "" || name == s.codec.encrypt.Subject {
		return false
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	isSame := func(sealed string) bool { return strings.EqualFold(sealed, name) }
	return len(s.arrived[strings.ToLower(name)]) > 0 || slices.ContainsFunc(s.codec.encrypt.Variables, isSame)
}

// subjectOf returns nothing for a value that needs no sealing.
func (s *session) subjectOf(name string, value, nearest any) (string, error) {
	if e, _ := value.(envelope); value == nil || e.subject != "" || !s.IsSealed(name) {
		return "", nil
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	own := s.arrived[strings.ToLower(name)]
	switch {
	case nearest != nil:
		return s.subjectText(nearest)
	case len(own) == 1:
		for subject := range own {
			return subject, nil
		}
	case s.ofJob != nil:
		return s.subjectText(s.ofJob)
	case s.firstSubject != "" && !s.hasMoreSubjects:
		return s.firstSubject, nil
	}
	return "", fail(NoSubject, "expected a subject whose key seals %q, but there is none. Add the variable %q to the same variables", name, s.codec.encrypt.Subject)
}

// subjectOfStep returns the subject for the result of a durable step: the one that the result names, or else the job's.
// If the job has several, the first is taken, because that is safer than no encryption. If it has none, there is none.
func (s *session) subjectOfStep(result any) (string, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if own, err := s.subjectText(s.subjectIn(result, nil)); err == nil && (s.ofJob != nil || s.firstSubject != "") {
		return own, nil
	}
	if s.ofJob != nil {
		return s.subjectText(s.ofJob)
	}
	if result != nil && s.hasMoreSubjects {
		s.warnOnce(unclearSubjectWarning)
	}
	return s.firstSubject, nil
}

// subjectOfCalls returns the one that a call passes on: the job's, unless it has several or an invalid one.
func (s *session) subjectOfCalls() string {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.ofJob == nil && !s.hasMoreSubjects {
		return s.firstSubject
	}
	subject, _ := s.subjectText(s.ofJob)
	return subject
}

func (s *session) subjectText(value any) (string, error) {
	text, _ := value.(string)
	if number, isNumber := value.(json.Number); isNumber {
		if float, err := number.Float64(); err == nil && float == math.Trunc(float) && math.Abs(float) <= exactFloatMax {
			text = strconv.FormatInt(int64(float), 10)
		} else if !strings.ContainsAny(string(number), ".eE") {
			text = string(number)
		}
	}
	if !isSubject(text) {
		return "", fail(NoSubject, "expected the subject %q to be a whole number or a text of 1 to %d bytes", s.codec.encrypt.Subject, subjectBytesMax)
	}
	return text, nil
}
