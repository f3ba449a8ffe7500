/** One run of a drawn program on a stage: its plan, the answers to its steps, and its effects so far. */
import { renameSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { type Answer, noAnswer } from '../steps/effect-server.ts';
import type { Stage } from '../steps/stage.ts';
import { type Action, LAST_BEFORE_SLEEP, type Program } from './program.ts';

/** What a run has done when its old worker stops. */
export interface Begun {
  readonly id: string;
  readonly program: Program;
  /** Each try of a step or undo with its whole idempotency key, and each child, in order. */
  readonly effects: readonly string[];
}

/** `edited`: also has the SDK's `all` and `race` in place of the language's. */
export type Version = 'before' | 'after' | 'edited';

const EDITS: Readonly<Record<string, string>> = { all: 'ctxAll', race: 'ctxRace' };

export class OldRun implements Begun {
  readonly id: string;
  readonly program: Program;
  readonly effects: string[];
  readonly ref: { readonly job: string; readonly id: string };
  /** Relative to the stage's folder, which differs each time that the run is opened. */
  readonly planFile: string;
  /** Whether it has come to the step in which, or after which, its old worker stops. */
  hasPaused = false;
  readonly #stage: Stage;

  constructor(stage: Stage, { id, program, effects }: Begun) {
    this.id = id;
    this.program = program;
    this.effects = [...effects];
    this.ref = { job: program.mode, id };
    this.planFile = `${id}.plan`;
    this.#stage = stage;
    stage.children.set(id, (label) => this.effects.push(`${label}: child`));
  }

  deploy(version: Version): void {
    const path = join(this.#stage.folder, this.planFile);
    writeFileSync(`${path}.new`, JSON.stringify(this.#planOf(this.program.plan, version)));
    renameSync(`${path}.new`, path);
  }

  #planOf(actions: readonly Action[], version: Version): object[] {
    const absent = version === 'before' ? 'after' : 'before';
    return actions
      .filter(({ only }) => only !== absent)
      .map((action) => {
        const { op, branches, label, failures: _failures, isFatal: _isFatal, hangsAt: _hangsAt, only: _only, hasUndo, ...rest } = action;
        const { effects } = this.#stage;
        return {
          ...rest,
          op: version === 'edited' ? (EDITS[op] ?? op) : op,
          branches: branches?.map((branch) => this.#planOf(branch, version)),
          url: label && effects.add((key) => this.#try(action, key)),
          undoUrl: hasUndo && effects.add((key, value) => this.#undo(`${label} undone with '${value}': ${key}`)),
        };
      });
  }

  #try({ label = '', failures = 0, isFatal, hangsAt }: Action, key: string): Answer | Promise<Answer> {
    const tries = this.effects.filter((effect) => effect.startsWith(`${label}: `)).length;
    this.effects.push(`${label}: ${key}`);
    this.hasPaused ||= tries === hangsAt || label === LAST_BEFORE_SLEEP;
    if (tries === hangsAt) return noAnswer();
    const failed = tries - (hangsAt !== undefined && tries > hangsAt ? 1 : 0);
    return { status: isFatal ? 410 : failed < failures ? 503 : 200, body: label };
  }

  #undo(effect: string): Answer {
    this.effects.push(effect);
    return { status: 200 };
  }
}
