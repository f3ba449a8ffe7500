// Warnings for cases in which the codec cannot protect data, but which do not justify failing the call.

package codec

import (
	"cmp"
	"log/slog"
)

const (
	plainKeyWarning       = "the broker stores an id, key, tag, code or name in plain, and it seems to have a sealed value: use an id that is no secret"
	noMarkWarning         = "the object store has not taken a mark, so a sweep may delete objects that are still needed: allow this program to create .cluster-* there"
	plainTextWarning      = "a job with sealed values has sent an error or a log line in plain, with only the recognized values replaced: use WithSealedTexts to seal such texts"
	unclearSubjectWarning = "the result of a step in a job for several subjects is sealed for the first: return its subject variable with it"
	envelopeAsDataWarning = "variables that are encoded already are sent as data: open them with the codec first"
)

// warnOnce logs each message once for a codec.
func (s *session) warnOnce(message string, fields ...any) {
	if _, isKnown := s.codec.warned.LoadOrStore(message, true); !isKnown {
		cmp.Or(s.owner.JobLog, slog.Default()).Warn(message, fields...)
	}
}
