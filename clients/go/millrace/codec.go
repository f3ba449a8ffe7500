// Variables on their way to the broker and back, with the codec of the client if it has one.

package millrace

import (
	"context"

	"millrace.dev/clients/go/api"
	"millrace.dev/clients/go/internal/hooks"
	"millrace.dev/clients/go/internal/variables"
)

// A Codec encrypts variables and offloads large ones to an object store. Package codec makes one.
type Codec interface{ variables.Codec }

// Codec returns that of the options, or nil.
func (c *Client) Codec() Codec { return c.connection.options.Codec }

// encodeFor writes variables. keys are ids that the broker gets unencrypted, which the codec checks for secret values.
func (c *Client) encodeFor(ctx context.Context, tenantID string, values any, keys ...string) (text string, err error) {
	switch encoded := values.(type) {
	case hooks.Encoded:
		return string(encoded), nil
	case api.Variables:
		return encoded.String(), nil
	}
	values = variables.InStandardForm(values)
	if c.Codec() == nil {
		text, err = variables.Encode(values)
	} else {
		session := c.Codec().Open()
		if own, hasMarks := session.(variables.JobSession); hasMarks {
			own.WriteFor(variables.Owner{Cluster: c.cluster, TenantID: c.tenant(tenantID)})
			if err := own.CheckKeys(values, keys...); err != nil {
				return "", valueError(InvalidArgument, err)
			}
		}
		text, err = session.Encode(ctx, values)
	}
	if err != nil {
		return "", valueError(InvalidArgument, err)
	}
	return text, nil
}

// opened returns the variables of an answer, decrypted and loaded by the codec.
func (c *Client) opened(ctx context.Context, text string) (string, error) {
	if c.Codec() == nil {
		return text, nil
	}
	text, err := c.Codec().Open().Decode(ctx, text)
	if err != nil {
		failure := valueError(FailedPrecondition, err)
		// The command has taken effect, so it must not be repeated blindly.
		failure.Retryable = false
		return "", failure
	}
	return text, nil
}

func valueError(code Code, err error) *Error {
	if variables.MayPass(err) {
		code = Unavailable
	}
	return &Error{Code: code, Retryable: code == Unavailable, Reason: err.Error(), cause: err}
}
