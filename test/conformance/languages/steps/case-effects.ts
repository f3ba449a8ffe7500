/** Gives the plan of a case its addresses, answers there as the case says, and notes what has happened. */
import { ok } from 'node:assert';
import { NonRetryable } from '@millrace/worker';
import type { Case, ShortPlan } from './cases.ts';
import { type Answer, type EffectServer, noAnswer } from './effect-server.ts';
import type { Plan } from './planned-run.ts';
import { CHILD_TYPE } from './stage.ts';

export class CaseEffects {
  /** Tries of steps and undos by their idempotency keys, and called jobs, in order. */
  readonly seen: string[] = [];
  readonly probes: string[] = [];
  /** In the order of their first use. A key is noted without the first, and with the number of a later one. */
  readonly jobIds: string[] = [];
  readonly #server: EffectServer;
  readonly #answers: Case['answers'];
  readonly #held = new Map<string, () => void>();

  constructor(server: EffectServer, answers: Case['answers']) {
    this.#server = server;
    this.#answers = structuredClone(answers);
  }

  /** `variables` are those of the run, which a restart passes on. */
  expand(plan: ShortPlan, variables: object): Plan {
    return plan.flatMap((action) => {
      const [[op, subject] = [], ...members] = Object.entries(action);
      const { times, undo, padding, ...rest } = Object.fromEntries(members);
      const branchesOf = (plans: unknown) => (plans as ShortPlan[]).map((branch) => this.expand(branch, variables));
      const named = { op, name: subject, ...rest };
      const childUndo = () => undo === true && { undoUrl: this.#server.add((id, value) => this.#step(id, value)) };
      switch (op) {
        case 'repeat':
          return Array.from({ length: Number(times) }, (_, round) =>
            JSON.stringify(subject).replaceAll('$round', String(round + 1)),
          ).flatMap((text) => this.expand(JSON.parse(text) as ShortPlan, variables));
        case 'step': {
          const url = this.#server.add((id, value) => this.#step(id, value));
          return { backoffMs: 10, ...named, url, ...(undo === true && { undoUrl: url }) };
        }
        case 'probe':
          return { op, url: this.#server.add(() => this.#answer(String(subject), this.probes)) };
        case 'call':
          return { job: CHILD_TYPE, variables: { name: subject }, ...named, ...childUndo() };
        case 'callAll': {
          const filler = padding === undefined ? {} : { padding: 'x'.repeat(Number(padding)) };
          return {
            ...named,
            ...childUndo(),
            job: CHILD_TYPE,
            inputs: (rest['inputs'] as object[]).map((input) => ({ ...input, ...filler })),
          };
        }
        case 'receive':
          return { op, names: subject, ...rest };
        case 'restart':
          return { op, variables: { ...variables, ...(subject as object) } };
        case 'patched':
        case 'loop':
          return { ...named, branches: branchesOf(rest['branches']) };
        default:
          return Array.isArray(subject) ? { op, branches: branchesOf(subject) } : named;
      }
    });
  }

  async child(name: string): Promise<void> {
    const { status } = await this.#answer(`child ${name}`, this.seen);
    if (status !== 200) throw new NonRetryable('declined');
  }

  release(effect: string): void {
    const answer = this.#held.get(effect);
    ok(answer, `Expected '${effect}' to be held. Give it the answer 'hold'`);
    answer();
  }

  #step(id: string, undoneValue: string | undefined): Promise<Answer> {
    const [jobId = '', ...parts] = id.split(':');
    const number = this.jobIds.indexOf(jobId) + 1 || this.jobIds.push(jobId);
    const key = (number === 1 ? '' : `${number}/`) + parts.join(':');
    // The value of a step is its key, so a right one goes without saying.
    return this.#answer(undoneValue === undefined || key === `${undoneValue}:undo` ? key : `${key} of ${undoneValue}`, this.seen);
  }

  async #answer(effect: string, list: string[]): Promise<Answer> {
    const answer = this.#answers?.[effect]?.shift() ?? 200;
    // On a busy machine, a try can time out before its request is sent. So such tries are not noted, and all get the same answer.
    if (answer === 'never') {
      this.#answers?.[effect]?.unshift(answer);
      return noAnswer();
    }
    list.push(effect);
    if (answer === 'hold') await new Promise<void>((resolve) => this.#held.set(effect, resolve));
    return { status: answer === 'hold' ? 200 : answer, body: effect };
  }
}
