package worker

import (
	"context"
	"fmt"
	"log/slog"
	"strings"
	"time"

	"millrace.dev/clients/go/millracepb"
)

// builtInLogger is the default of slog, which redacts nothing.
var builtInLogger = slog.Default()

// A jobLog passes lines on to the logger of the worker, and to the history of the job.
type jobLog struct {
	next slog.Handler
	job  *Job
	// fields is the text of those that all lines have. group begins the names of further ones.
	fields, group string
}

func (l *jobLog) Enabled(ctx context.Context, level slog.Level) bool {
	return level >= slog.LevelInfo || l.next.Enabled(ctx, level)
}

func (l *jobLog) Handle(ctx context.Context, record slog.Record) error {
	l.send(record)
	if !l.next.Enabled(ctx, record.Level) {
		return nil
	}
	return l.next.Handle(ctx, record)
}

func (l *jobLog) send(record slog.Record) {
	r := l.job.reporter()
	line := logLine{level: millracepb.LogLevel_LOG_LEVEL_INFO, written: time.Now()}
	switch {
	case r == nil || record.Level < slog.LevelInfo:
		return
	case record.Level >= slog.LevelError:
		line.level = millracepb.LogLevel_LOG_LEVEL_ERROR
	case record.Level >= slog.LevelWarn:
		line.level = millracepb.LogLevel_LOG_LEVEL_WARN
	case l.job.isReplaying():
		return
	}
	text := record.Message + l.fields
	for field := range record.Attrs {
		text += l.fieldText(field)
	}
	line.message = l.job.held.lineText(text)
	r.change(func() { r.lines = append(r.lines, line) })
}

func (l *jobLog) WithAttrs(fields []slog.Attr) slog.Handler {
	own := *l
	own.next = l.next.WithAttrs(fields)
	for _, field := range fields {
		own.fields += l.fieldText(field)
	}
	return &own
}

func (l *jobLog) WithGroup(name string) slog.Handler {
	own := *l
	own.next, own.group = l.next.WithGroup(name), l.group+name+"."
	return &own
}

// fieldText leaves out the content of objects, which may be large or secret.
func (l *jobLog) fieldText(field slog.Attr) string {
	value := field.Value.Resolve()
	isOwnCode := field.Key == "code" && strings.HasPrefix(value.String(), "worker-")
	if h := l.job.held; h != nil && !h.task.sendsLogFields && !isOwnCode {
		return ""
	}
	text := "[object]"
	if _, isError := value.Any().(error); isError || value.Any() == nil || (value.Kind() != slog.KindAny && value.Kind() != slog.KindGroup) {
		text = value.String()
	}
	if h := l.job.held; h != nil && h.codec != nil && h.codec.IsSealed(field.Key) {
		text = "<sealed>"
	}
	return fmt.Sprintf(" %s%s=%s", l.group, field.Key, text)
}
