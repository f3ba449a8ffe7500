/** Tests the warning for a job that its id drops. */
import { EnqueueJobRequest, IfExists } from '@millrace/proto/v1/jobs';
import { expect, onTestFinished, test, vi } from 'vitest';
import { warnOfDroppedWork } from '../../../clients/typescript/src/runs/dropped-work.ts';
import type { HeldJob } from '../../../workers/src/execution/held-job.ts';
import { answerForHeldRuns } from '../../../workers/src/execution/held-runs.ts';

test('dropped work is warned of once for each cause, unless the program has chosen that', () => {
  const [warn, stop] = [vi.spyOn(process, 'emitWarning').mockImplementation(() => {}), new AbortController()];
  onTestFinished(() => stop.abort());
  answerForHeldRuns({ size: 1, values: () => [{ phase: 'working', raw: { processInstanceKey: '7' } } as HeldJob] }, stop.signal);
  const repeat = (processInstanceKey: bigint, stopped: boolean, request = {}): void =>
    warnOfDroppedWork(EnqueueJobRequest.create(request), { processInstanceKey, stopped, repeated: true, positions: [] });
  repeat(8n, false);
  repeat(8n, true, { ifExists: IfExists.IF_EXISTS_KEEP });
  repeat(8n, true, { keepIdMs: 60_000n });
  expect(warn).not.toHaveBeenCalled();
  for (const stopped of [false, true, false, true]) repeat(7n, stopped);
  expect(warn.mock.calls.map(([text]) => /ifExists: '(\w+)'/.exec(String(text))?.[1])).toEqual(['after', 'replace']);
});
