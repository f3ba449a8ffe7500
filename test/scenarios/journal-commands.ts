/** Commands of scenarios for a worker that keeps journals. */
import { Metadata, type ServiceError } from '@grpc/grpc-js';
import { ActivateJobsRequest, type ActivateJobsResponse } from '@millrace/proto/gateway';
import {
  type DeepPartial,
  type JournalEntry,
  JournalState,
  type NewEntry,
  WriteJournalRequest,
  type WriteJournalResponse,
} from '@millrace/proto/v1/journal';
import { LOST_LEASES_HEADER } from '../../broker/src/shell/api/wire/calls.ts';
import { type Command, key, list, word } from '../conformance/runner/commands.ts';
import { ask, nameOfStatus } from '../conformance/runner/gateway.ts';
import type { Names } from '../conformance/runner/names.ts';
import type { Step } from '../conformance/runner/scenario.ts';

const LEASE_MS = 60_000;

/** What the worker of a run has of the job that it has taken last. */
const attempts = new WeakMap<Names, { readonly leaseToken: string; known: number }>();

export const journalCommands: Readonly<Record<string, Command>> = {
  /** `take TYPE`: one job with a fenced attempt. The answer has its name and its journal. */
  take(step, { client, names }) {
    const metadata = new Metadata();
    metadata.set(LOST_LEASES_HEADER, '0');
    const request = ActivateJobsRequest.fromPartial({ type: word(step, 0), timeout: LEASE_MS, maxJobsToActivate: 1, requestTimeout: -1 });
    return new Promise((resolve) => {
      const answer: string[] = [];
      const stream = client.activateJobs(request, metadata);
      stream.on('data', ({ jobs }: ActivateJobsResponse) => {
        for (const { key: jobKey, customHeaders, jobLeaseToken: leaseToken = '' } of jobs) {
          const header = (JSON.parse(customHeaders) as Record<string, string>)['millrace:journal'] ?? '';
          const { settled } = JournalState.decode(Buffer.from(header, 'base64'));
          attempts.set(names, { leaseToken, known: settled.length });
          answer.push(String(jobKey), ...settled.map(entryText));
        }
      });
      stream.on('error', (error: ServiceError) => resolve({ status: nameOfStatus(error.code), message: error.details }));
      stream.on('end', () => resolve({ status: 'OK', message: '', answer }));
    });
  },

  /** `journal JOB [step=NAME:JSON,.. sleep=NAME:MS,.. message=NAME:KEY[:MS],.. call=NAME:PROCESS,.. park]`. */
  async journal(step, { own, names }) {
    const attempt = attempts.get(names);
    if (own === undefined || attempt === undefined) throw new Error(`Expected a broker of ours and "take" before line ${step.line}`);
    const wanted = { ...attempt, jobKey: key(step, 0, names), entries: entriesOf(step), park: step.words.includes('park') };
    const { answer, ...outcome } = await ask<WriteJournalResponse>((...rest) =>
      own.writeJournal(WriteJournalRequest.fromPartial(wanted), ...rest),
    );
    if (answer === undefined) return outcome;
    attempt.known += answer.settled.length;
    const texts = answer.parked ? ['parked'] : answer.settled.map(entryText);
    return texts.length === 0 ? outcome : { ...outcome, answer: texts };
  },
};

function entriesOf({ named }: Step): DeepPartial<NewEntry>[] {
  const of = (kind: string, members: (...parts: string[]) => DeepPartial<NewEntry>): DeepPartial<NewEntry>[] =>
    list(named.get(kind)).map((text) => {
      const [name = '', ...parts] = text.split(':');
      return { name, occurrence: 1, ...members(...parts) };
    });
  return [
    ...of('step', (value = '') => ({ step: { value } })),
    ...of('sleep', (ms = '0') => ({ sleep: { durationMs: BigInt(ms) } })),
    ...of('message', (correlationKey = '', ms?: string) => ({
      wait: { correlationKey, timeoutMs: ms === undefined ? undefined : BigInt(ms) },
    })),
    ...of('call', (processId = '') => ({ call: { processId } })),
  ];
}

function entryText({ name, value, failure }: JournalEntry): string {
  return [name, failure?.type ?? value].filter((part) => part !== '').join('=');
}
