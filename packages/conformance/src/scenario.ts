/**
 * A scenario: what the gateway does, the settings of the client program, and the conditions that
 * the client must meet.
 */
import type { Script } from '@millrace/worker/testing';
import type { Harness, WorkerSettings } from './harness.ts';
import type { TokenBehaviour } from './token-endpoint.ts';

/** The judgement on a client. */
export interface Judgement {
  /** What was expected and not seen. The client passes when the list is empty. */
  readonly faults: readonly string[];
  /** Figures for the table of results, such as '5 polls in 20 s'. */
  readonly figures: string;
  /** true: the client does not use the feature, such as streams. */
  readonly notApplicable?: boolean;
}

/** A test for client programs. */
export interface Scenario {
  readonly name: string;
  /** What a client does that passes, as a sentence without its subject. */
  readonly shows: string;
  /** What the gateway does. */
  readonly script: Script;
  /** Settings of the client program. Default: those of WorkerSettings. */
  readonly settings?: WorkerSettings;
  /**
   * What the token endpoint does. Without it, there is no endpoint and the client sends no token.
   */
  readonly tokens?: TokenBehaviour;
  /** true: it applies only to a gateway that offers what Millrace adds to Zeebe's protocol. */
  readonly needsJobStream?: boolean;
  /** Waits for the calls of the client and judges them. */
  judge(harness: Harness): Promise<Judgement>;
}

/** Returns the texts of the conditions that do not hold. */
export function failedChecks(...checks: readonly (readonly [holds: boolean, fault: string])[]): readonly string[] {
  return checks.filter(([holds]) => !holds).map(([, fault]) => fault);
}

/** Variables of jobs that tell the handler what to do. Every client program must know them. */
export const INSTRUCTIONS = {
  /** Complete with the variables { done: true }. */
  complete: '{"do":"complete"}',
  /** Fail with one retry less and a message. */
  fail: '{"do":"fail"}',
  /** Throw the BPMN error REFUSED. */
  error: '{"do":"error"}',
  /** Complete with the variable `value`, unchanged. */
  echo: (value: string) => `{"do":"echo","value":${value}}`,
  /** Complete with the variables `id`, `key` as a text, and `headers` of the job. */
  identify: '{"do":"identify"}',
  /** Wait for this time, then complete. */
  sleep: (ms: number) => `{"do":"sleep","ms":${ms}}`,
  /** Print the line `waiting KEY`, wait until the handler is aborted, and print `aborted KEY`. */
  waitForAbort: '{"do":"wait-for-abort"}',
  /** Print the line `obeying`, wait until the handler is told to stop, and print `told`. Then return { done: false }, or fail. */
  obey: (fail: boolean) => `{"do":"obey","fail":${fail}}`,
  /** Without the variable `page`: save the checkpoint { page: 1 }, and fail. With it: complete with { value: page }. */
  checkpoint: '{"do":"checkpoint"}',
  /** Keep the thread busy for this time, then complete. */
  compute: (ms: number) => `{"do":"compute","ms":${ms}}`,
  /** Complete with the variable `value`, a text that is no valid Unicode. */
  badResult: '{"do":"bad-result"}',
  /** Fail with a message that is no valid Unicode. */
  badError: '{"do":"bad-error"}',
  /** Complete with the variable `value`, which is NaN. */
  notFinite: '{"do":"not-finite"}',
  /** Complete with the variable `value`, a text of this length. */
  large: (bytes: number) => `{"do":"large","bytes":${bytes}}`,
  /** Complete with a result whose serialization fails. */
  unwritable: '{"do":"unwritable"}',
  /** Fail with the worst backoff that the types of the language allow, inside a step or not. */
  badBackoff: (step: boolean) => `{"do":"bad-backoff","step":${step}}`,
  /** Leave the handler in the worst ordinary way of the language: a panic, an exit, a throw of what is no error. */
  crash: '{"do":"crash"}',
  /** Return a future that after this time gives { done: true }, or fails. */
  future: (ms: number, fail: boolean) => `{"do":"future","ms":${ms},"fail":${fail}}`,
} as const;
