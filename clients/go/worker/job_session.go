// Emulates the bidirectional job stream with separate calls for sending and receiving, for networks without such
// streams. This "job session" receives by long polls, or by one open call (push). Offsets keep the messages in order.

package worker

import (
	"context"
	"crypto/rand"
	"errors"
	"io"
	"sync"
	"time"

	"google.golang.org/protobuf/proto"
	"millrace.dev/clients/go/internal/hooks"
	"millrace.dev/clients/go/millrace"
	"millrace.dev/clients/go/millracepb"
)

const (
	// exchangeTriesMax is how often a call is tried while a load balancer takes it to gateways without the session.
	exchangeTriesMax = 64
	// exchangeLateMax is how much later than asked a gateway may answer.
	exchangeLateMax = 30 * time.Second
	// exchangeBytesMax: a call takes no further message at this size, so that it stays below the gateway's 4 MB.
	exchangeBytesMax = 1_000_000
	// The polls of a session follow each other without a pause, and a gateway lets none wait longer.
	sessionPollMin, sessionPollMax = 500 * time.Millisecond, time.Minute
	// failedSessionsMax: after so many sessions in a row that did not open, or whose calls missed their gateway, sessions
	// count as not offered.
	failedSessionsMax = 3
)

// workCall is what a job stream uses of its bidirectional call.
type workCall interface {
	Send(*millracepb.WorkRequest) error
	Recv() (*millracepb.WorkResponse, error)
	CloseSend() error
}

// usesJobSessions reports whether the worker was told to do without a bidirectional stream.
func (w *Worker) usesJobSessions() bool {
	return w.options.Source == Poll || w.options.Source == Push
}

// openWork begins a call that lasts until ctx ends.
func (s *session) openWork(ctx context.Context) (workCall, error) {
	if !s.worker.usesJobSessions() {
		return s.jobStream.Work(ctx)
	}
	j := &jobSession{client: s.jobSessions, id: rand.Text(), incoming: make(chan *millracepb.WorkResponse), wakeUp: make(chan struct{}, 1)}
	if s.worker.options.Source == Poll {
		j.wait = min(max(s.worker.options.LongPoll, sessionPollMin), sessionPollMax)
	}
	j.ctx, j.fail = context.WithCancelCause(ctx)
	go j.receive()
	return j, nil
}

type jobSession struct {
	client  millracepb.JobSessionClient
	id      string
	gateway hooks.Pinned
	// wait is the length of a poll; 0 for push.
	wait     time.Duration
	ctx      context.Context
	fail     context.CancelCauseFunc
	incoming chan *millracepb.WorkResponse
	wakeUp   chan struct{}

	mu sync.Mutex
	// outgoing needs no bound, because the worker's concurrency limits the messages. A nil at its end closes our side.
	outgoing []*millracepb.WorkRequest
}

func (j *jobSession) Send(message *millracepb.WorkRequest) error {
	j.mu.Lock()
	defer j.mu.Unlock()
	j.outgoing = append(j.outgoing, message)
	select {
	case j.wakeUp <- struct{}{}:
	default:
	}
	return j.ctx.Err()
}

func (j *jobSession) CloseSend() error { return j.Send(nil) }

func (j *jobSession) Recv() (*millracepb.WorkResponse, error) {
	if message, ok := <-j.incoming; ok {
		return message, nil
	}
	err := context.Cause(j.ctx)
	if errors.Is(err, millrace.OutOfRange) {
		return nil, io.EOF
	}
	if errors.Is(err, context.Canceled) {
		return nil, &millrace.Error{Code: millrace.Canceled, Method: "ExchangeWork", Reason: "expected an open job session, but it was cancelled"}
	}
	return nil, err
}

func (j *jobSession) receive() {
	defer close(j.incoming)
	for received := uint64(0); j.ctx.Err() == nil; {
		request := &millracepb.ExchangeWorkRequest{Session: j.id, Offset: received, WaitMs: uint32(j.wait.Milliseconds())}
		j.exchange(request, func(message *millracepb.WorkResponse) {
			if received++; received == 1 {
				go j.send()
			}
			j.incoming <- message
		})
		if received == 0 {
			j.fail(&millrace.Error{Code: millrace.Unimplemented, Method: "ExchangeWork", Reason: "expected a job session, but none opened"})
		}
	}
}

func (j *jobSession) send() {
	for sent := uint64(0); j.ctx.Err() == nil; {
		if request := j.next(sent); request.Close || len(request.Messages) > 0 {
			j.exchange(request, func(*millracepb.WorkResponse) {})
			sent += uint64(len(request.Messages))
			continue
		}
		select {
		case <-j.wakeUp:
		case <-j.ctx.Done():
		}
	}
}

// next takes the messages for one call.
func (j *jobSession) next(offset uint64) *millracepb.ExchangeWorkRequest {
	j.mu.Lock()
	defer j.mu.Unlock()
	request := &millracepb.ExchangeWorkRequest{Session: j.id, Offset: offset}
	for size := 0; len(j.outgoing) > 0 && size < exchangeBytesMax; j.outgoing = j.outgoing[1:] {
		if request.Close = j.outgoing[0] == nil; !request.Close {
			request.Messages = append(request.Messages, j.outgoing[0])
			size += proto.Size(j.outgoing[0])
		}
	}
	return request
}

// exchange repeats a call until it reaches the gateway of the session. An error ends the session.
func (j *jobSession) exchange(request *millracepb.ExchangeWorkRequest, take func(*millracepb.WorkResponse)) {
	isOpening := request.Offset == 0 && len(request.Messages) == 0
	err := j.call(request, take)
	for tries := 1; tries < exchangeTriesMax && !isOpening && errors.Is(err, millrace.NotFound); tries++ {
		err = j.call(request, take)
	}
	if !errors.Is(err, io.EOF) {
		j.fail(err)
	}
}

func (j *jobSession) call(request *millracepb.ExchangeWorkRequest, take func(*millracepb.WorkResponse)) error {
	ctx := j.ctx
	if request.WaitMs > 0 || len(request.Messages) > 0 || request.Close {
		var cancel context.CancelFunc
		ctx, cancel = context.WithTimeout(ctx, time.Duration(request.WaitMs)*time.Millisecond+exchangeLateMax)
		defer cancel()
	}
	stream, err := j.client.ExchangeWork(ctx, request, &j.gateway)
	for err == nil {
		var message *millracepb.WorkResponse
		if message, err = stream.Recv(); err == nil {
			take(message)
		}
	}
	return err
}
