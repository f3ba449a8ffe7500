/**
 * Scatter-gather: asks several targets at once, and collects their answers and failures. The targets are the partitions or the brokers of a
 * cluster, or the clusters of a fleet.
 */
import { isProblem, type Problem } from '../../../../core/protocol/problem.ts';
import { isDenial, type Refusal } from '../requests/refusal.ts';

/** What the targets have said. Each target is in one of the lists, which keep the order of the targets. */
export interface Replies<Target, Answer, Failure extends Problem = Refusal> {
  readonly answers: readonly { readonly target: Target; readonly answer: Answer }[];
  /** `wasAsked` is false for a target that was known to be absent. */
  readonly failures: readonly { readonly target: Target; readonly failure: Failure; readonly wasAsked: boolean }[];
}

/**
 * Asks all targets at once, and resolves when each has answered or failed. `ask` must have a time-out. `absence` says why a
 * target cannot be asked; undefined if it can.
 */
export async function scatter<Target, Answer, Failure extends Problem = Refusal>(
  targets: readonly Target[],
  ask: (target: Target) => Promise<Answer | Failure>,
  absence?: (target: Target) => Failure | undefined,
): Promise<Replies<Target, Answer, Failure>> {
  const absences = targets.map((target) => absence?.(target));
  const results = await Promise.all(targets.map(async (target, index) => absences[index] ?? (await ask(target))));
  const replies = targets.map((target, index) => ({ target, result: results[index], wasAsked: absences[index] === undefined }));
  return {
    answers: replies.flatMap(({ target, result }) => (isProblem(result) ? [] : [{ target, answer: result as Answer }])),
    failures: replies.flatMap(({ target, result, wasAsked }) =>
      isProblem<Failure>(result) ? [{ target, failure: result, wasAsked }] : [],
    ),
  };
}

/** The answers without their targets. */
export function answersOf<Answer>({ answers }: Replies<unknown, Answer, Problem>): Answer[] {
  return answers.map(({ answer }) => answer);
}

/** A target that refuses the caller fails the call, also where others have answered. */
export function denialOf({ failures }: Replies<unknown, unknown>): Refusal | undefined {
  return failures.find(({ failure }) => isDenial(failure))?.failure;
}

/** Says what the answers do not cover: the targets that have failed, and the gaps that the others report. It is sorted. */
export function gapsOf<Target>(
  { answers, failures }: Replies<Target, object & { readonly gaps?: readonly string[] }, Problem>,
  naming: (target: Target, gap: string) => string,
): string[] {
  const reported = answers.flatMap(({ target, answer }) => (answer.gaps ?? []).map((gap) => naming(target, gap)));
  return [...failures.map(({ failure }) => failure.problem), ...reported].sort();
}
