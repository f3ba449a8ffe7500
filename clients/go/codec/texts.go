// Encrypts ("seals") an entire error message or log line with the key of a subject, such as a customer. The text is
// replaced by an "envelope", a JSON object with the ciphertext. See "Sealed texts" in docs/reference/codec-format.md.

package codec

import (
	"context"
	"strings"
)

func (p *pass) sealText(text, subject string) (string, error) {
	e, err := p.wrap(bytesType, []byte(text), subject, false)
	if err != nil {
		return "", err
	}
	sealed, err := textOf(e)
	return string(sealed), err
}

// openText decrypts a sealed text, and returns any other text as it is.
func (p *pass) openText(text string) (string, error) {
	tree, _ := treeOf(text)
	members, _ := tree.(map[string]any)
	if members[member] == nil {
		return text, nil
	}
	e, err := envelopeOf(members)
	if err != nil {
		return "", err
	}
	payload, err := p.unwrap(e)
	return string(payload), err
}

// prepareTexts fetches the key for the job's texts now, because a log call cannot wait for the key store.
func (s *session) prepareTexts(ctx context.Context) error {
	subject, err := s.subjectOfStep(nil)
	if err != nil || subject == "" {
		return err
	}
	p := s.begin(ctx)
	if _, err = p.sealText("", subject); err != nil {
		return err
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	s.texts, s.textSubject = p, subject
	return nil
}

func (s *session) SealText(text string, bytesMax int) string {
	s.mu.Lock()
	defer s.mu.Unlock()
	if !s.codec.sealsTexts && text != "" && len(s.opened) > 0 {
		s.warnOnce(plainTextWarning)
	}
	if s.texts == nil || text == "" {
		return text
	}
	sealed, err := s.texts.sealText(strings.ToValidUTF8(text[:min(len(text), bytesMax)], ""), s.textSubject)
	if err != nil {
		return secretMark
	}
	return sealed
}
