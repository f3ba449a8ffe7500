// Fan-outs: a handler starts many child jobs with one call of CallAll. The job's journal, which records what the
// handler has done, gets a single entry for all of them. Their inputs and outcomes are sent separately, so they do not
// count against the journal's size limits.

package worker

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"hash/crc32"
	"strings"

	"millrace.dev/clients/go/gatewaypb"
	"millrace.dev/clients/go/internal/variables"
	"millrace.dev/clients/go/millrace"
	"millrace.dev/clients/go/millracepb"
)

const (
	// partInputsMax is the most inputs in one request.
	partInputsMax = 5_000
	// concurrencyMax is the most jobs of a fan-out that can be open at a time.
	concurrencyMax = 1_000
)

// CallAllOptions are the settings of [CallAll].
type CallAllOptions struct {
	// Concurrency is the most jobs that are open at a time, up to 1,000. Default: 100.
	Concurrency int
	// Each has the options of each job. Its Timeout must be 0.
	Each CallOptions
}

// A CallResult is the result of one job of [CallAll], or the error that [Call] would return for it.
type CallResult[Out any] struct {
	Value Out
	Err   error
}

// CallAll calls a job for each input, and returns their results in the order of the inputs when all have ended. As in [Sleep], the calling
// job is parked (no worker holds it), and it wakes once. The handler then runs again from the top, and must pass the same inputs in the
// same order.
func CallAll[In, Out any](
	ctx context.Context, name string, job millrace.JobDefinition[In, Out], inputs []In, options CallAllOptions,
) ([]CallResult[Out], error) {
	r, err := runOf(ctx)
	if err != nil {
		return nil, err
	}
	if options.Concurrency < 0 || options.Concurrency > concurrencyMax || options.Each.Timeout != 0 {
		return nil, r.refuse(fmt.Errorf("expected a concurrency of at most %d and no timeout for the call %q, but got %d and %s",
			concurrencyMax, name, options.Concurrency, options.Each.Timeout))
	}
	texts, encode := make([]string, len(inputs)), r.inputEncoder(name)
	for index, input := range inputs {
		text, err := encode(input)
		if err != nil {
			return nil, r.refuse(fmt.Errorf("input %d of the call %q: %w", index, name, err))
		}
		texts[index] = cmp.Or(text, "{}")
	}
	parts := r.fanOut(options.Each.entry(job.Type, job.Options), texts, options.Concurrency)
	if err := noteChildren[In, Out](ctx, r, name, parts[0].CallAll, inputs, options.Each.Undo); err != nil {
		return nil, err
	}
	result, err := r.settleAll(ctx, callKind, name, parts...)
	if err != nil {
		return nil, err
	}
	outcomes, err := r.outcomesOf(result)
	if err != nil {
		return nil, err
	}
	results := make([]CallResult[Out], len(inputs))
	for index, one := range outcomes {
		err := r.decode(keyOf(result), one, &results[index].Value)
		if err != nil && !isStepFailure(err) {
			return nil, err
		}
		results[index].Err = err
	}
	return results, nil
}

func (e *execution) fanOut(call *millracepb.CallEntry, inputs []string, concurrency int) (parts []*millracepb.NewEntry) {
	digest := uint32(0)
	if e.journal.held.codec == nil {
		digest = digestOf(inputs)
	}
	for from := 0; ; {
		to, size := from, 0
		for ; to < min(len(inputs), from+partInputsMax) && (to == from || size+len(inputs[to]) <= partBytesMax); to++ {
			size += len(inputs[to])
		}
		parts = append(parts, &millracepb.NewEntry{CallAll: &millracepb.CallAllEntry{
			Call: call, Total: uint32(len(inputs)), Offset: uint32(from), Inputs: inputs[from:to], Concurrency: uint32(concurrency), Digest: digest,
		}})
		if from = to; to == len(inputs) {
			return parts
		}
	}
}

// plainSeparators undoes the escapes that only Go writes.
var plainSeparators = strings.NewReplacer(`\\`, `\\`, `\u2028`, "\u2028", `\u2029`, "\u2029")

// digestOf returns the checksum by which a handler that runs again notices changed inputs. It is the same in all languages: the CRC-32 of
// one line of compact JSON with sorted keys for each input.
func digestOf(inputs []string) (digest uint32) {
	var line strings.Builder
	encoder := json.NewEncoder(&line)
	encoder.SetEscapeHTML(false)
	for _, text := range inputs {
		var tree any
		line.Reset()
		_ = variables.Decode(text, &tree) // Encode has written it.
		_ = encoder.Encode(tree)
		digest = crc32.Update(digest, crc32.IEEETable, []byte(plainSeparators.Replace(line.String())))
	}
	return digest
}

// otherInputs fails unless a call has the inputs with which its recorded jobs have run. wanted is nil unless the handler asks for a
// fan-out. A digest of 0 means that there is no checksum.
func otherInputs(wanted *millracepb.CallAllEntry, result *millracepb.JournalEntry) error {
	switch stored := result.FanOut; {
	case wanted == nil && stored != nil:
		return unfitError{fmt.Errorf("expected %s to call one job, but it has called many. Guard that change with worker.Patched", keyOf(result))}
	case wanted == nil, result.Failure != nil && stored == nil:
	case stored == nil || stored.Total != wanted.Total || (stored.Digest != wanted.Digest && stored.Digest != 0 && wanted.Digest != 0):
		return unfitError{fmt.Errorf("the worker refused %s. Its inputs are not the %d of the first run, so results would go to the wrong "+
			"items. Get them from a step, sort those of a map, and guard a change with worker.Patched", keyOf(result), stored.GetTotal())}
	}
	return nil
}

func (h *heldJob) readOutcomes(ctx context.Context, stored *millracepb.FanOut) (all []*millracepb.JournalEntry, err error) {
	for total := int(stored.Total); len(all) < total; {
		var page *millracepb.ReadOutcomesResponse
		err := h.fenced(func(delivery *gatewaypb.ActivatedJob) error {
			request := &millracepb.ReadOutcomesRequest{
				JobKey: delivery.Key, LeaseToken: delivery.GetJobLeaseToken(), FanOut: stored.Number, Offset: uint32(len(all)),
			}
			return h.session.untilAnswered(ctx, func() (err error) {
				page, err = h.session.fanOuts.ReadOutcomes(ctx, request, millrace.WithoutRetry())
				return err
			})
		})
		if err != nil {
			return nil, err
		}
		if all = append(all, page.Outcomes...); len(page.Outcomes) == 0 || len(all) > total {
			return nil, fmt.Errorf("expected %d, but the broker has sent %d", total, len(all))
		}
		for _, one := range page.Outcomes {
			if err := h.reveal(one); err != nil {
				return nil, err
			}
		}
	}
	return all, nil
}
