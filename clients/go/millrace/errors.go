package millrace

import (
	"context"
	"errors"
	"fmt"
	"time"

	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"
)

// Code says why a call failed. It stays the same in later versions, unlike the text of an error.
// Codes are errors, so that errors.Is finds them:
//
//	if errors.Is(err, millrace.NotFound) {
//		// The instance has ended already.
//	}
type Code string

// The codes of gRPC, and two of the client.
const (
	Canceled           Code = "CANCELLED"
	Unknown            Code = "UNKNOWN"
	InvalidArgument    Code = "INVALID_ARGUMENT"
	DeadlineExceeded   Code = "DEADLINE_EXCEEDED"
	NotFound           Code = "NOT_FOUND"
	AlreadyExists      Code = "ALREADY_EXISTS"
	PermissionDenied   Code = "PERMISSION_DENIED"
	ResourceExhausted  Code = "RESOURCE_EXHAUSTED"
	FailedPrecondition Code = "FAILED_PRECONDITION"
	Aborted            Code = "ABORTED"
	OutOfRange         Code = "OUT_OF_RANGE"
	Unimplemented      Code = "UNIMPLEMENTED"
	Internal           Code = "INTERNAL"
	Unavailable        Code = "UNAVAILABLE"
	DataLoss           Code = "DATA_LOSS"
	Unauthenticated    Code = "UNAUTHENTICATED"

	// Closed: the client was closed.
	Closed Code = "CLOSED"
	// MalformedAnswer: the answer cannot be read, for example because its variables do not fit the
	// Go type.
	MalformedAnswer Code = "MALFORMED_ANSWER"
)

// Error returns the name of the code.
func (c Code) Error() string { return string(c) }

// codeNames has the codes in the order of their gRPC numbers. The first one is OK.
var codeNames = [...]Code{
	"OK", Canceled, Unknown, InvalidArgument, DeadlineExceeded, NotFound, AlreadyExists, PermissionDenied,
	ResourceExhausted, FailedPrecondition, Aborted, OutOfRange, Unimplemented, Internal, Unavailable, DataLoss,
	Unauthenticated,
}

// CodeOf returns the Code of a gRPC status code.
func CodeOf(code codes.Code) Code {
	if int(code) < len(codeNames) {
		return codeNames[code]
	}
	return Unknown
}

// An Error is what every failed call returns.
type Error struct {
	// Code says why the call failed.
	Code Code
	// Retryable: the same call can succeed later, and can do no harm.
	Retryable bool
	// MaybeWritten: the outcome of an earlier attempt is unknown. NotFound and AlreadyExists may then
	// mean that it succeeded.
	MaybeWritten bool
	// Unsent: the call never left, because no gateway was reached.
	Unsent bool
	// Attempts is the number of attempts.
	Attempts int
	// Method is the name of the RPC, such as "CompleteJob".
	Method string
	// Address is the gateway that answered; empty when none did.
	Address string
	// Reason is the text of the gateway or of the library.
	Reason string

	cause error
}

// Error says what failed, and why.
func (e *Error) Error() string {
	if e.Method == "" {
		return fmt.Sprintf("%s: %s", e.Code, e.Reason)
	}
	return fmt.Sprintf("%s %s: %s", e.Method, e.Code, e.Reason)
}

// Unwrap returns the error behind this one.
func (e *Error) Unwrap() error { return e.cause }

// Is compares with a [Code], and with the errors of package context.
func (e *Error) Is(target error) bool {
	switch target {
	case context.Canceled:
		return e.Code == Canceled
	case context.DeadlineExceeded:
		return e.Code == DeadlineExceeded
	}
	code, ok := target.(Code)
	return ok && code == e.Code
}

// GRPCStatus lets status.Code and status.FromError of gRPC work with the error.
func (e *Error) GRPCStatus() *status.Status {
	for number, code := range codeNames {
		if code == e.Code {
			return status.New(codes.Code(number), e.Reason)
		}
	}
	return status.New(codes.Unknown, e.Reason)
}

// IsTooLarge reports whether a call failed because of the size of its message. Its code is that of
// back pressure, but the message is as large the next time.
func (e *Error) IsTooLarge() bool {
	return e.Code == ResourceExhausted && e.TypedReason() == "MESSAGE_TOO_LARGE"
}

// RetryAfter returns how long a caller that has exceeded its commands a second must wait. It is 0
// for all other errors.
func (e *Error) RetryAfter() time.Duration { return e.refusal().retryAfter }

// TypedReason says which of several causes of the Code it is, such as "RATE_LIMITED" or
// "DEFINITION_NOT_FOUND". Later versions may add more. It is empty if the Code says all, and for
// most refusals of Zeebe.
func (e *Error) TypedReason() string { return e.refusal().reason }

// errorFrom makes an Error of what a gRPC call returned.
func errorFrom(err error, method string) *Error {
	if own, ok := errors.AsType[*Error](err); ok {
		return own
	}
	state := status.Convert(err)
	if errors.Is(err, context.Canceled) || errors.Is(err, context.DeadlineExceeded) {
		state = status.FromContextError(err)
	}
	failure := &Error{Code: CodeOf(state.Code()), Method: method, Reason: state.Message(), Attempts: 1, cause: err}
	if failure.Code == Unknown && httpTooLarge.MatchString(failure.Reason) {
		failure.Code = ResourceExhausted
		failure.Reason = "the request was refused for its size, with the HTTP status 413: raise the limit of the proxy (nginx: client_max_body_size)"
	}
	switch failure.Code {
	case ResourceExhausted:
		failure.Retryable = !failure.IsTooLarge()
	case Unavailable, DeadlineExceeded:
		failure.Retryable = true
	}
	return failure
}

func invalid(format string, values ...any) *Error {
	return &Error{Code: InvalidArgument, Reason: fmt.Sprintf(format, values...)}
}
