/** A model of runs, ids and sequences, as docs/guide/runs.md describes them. No time passes in it. */
import type { EnqueueOptions, RunState } from '@millrace/client';

export interface ModelRun {
  readonly job: string;
  readonly options: EnqueueOptions;
  /** All that it has had, the present one last. The test adds them. */
  readonly keys: string[];
  input: number;
  /** Its state once it has its turn. */
  phase: RunState;
  isOpen: boolean;
  attemptsLeft: number;
}

const idOf = ({ job, options }: Pick<ModelRun, 'job' | 'options'>): string | undefined => options.id && `${job} ${options.id}`;
const lineOf = (run: ModelRun): string | undefined => run.options.sequence ?? idOf(run);

export class RunModel {
  /** In the order of their last start. */
  runs: ModelRun[] = [];
  readonly #holders = new Map<string | undefined, ModelRun>();

  isBlocked(run: ModelRun): boolean {
    return run.isOpen && lineOf(run) !== undefined && this.runs.find((other) => other.isOpen && lineOf(other) === lineOf(run)) !== run;
  }

  stateOf(run: ModelRun): RunState {
    return this.isBlocked(run) ? 'waiting' : run.phase;
  }

  /** The runs with the id of this one that have not ended. */
  openWith(named: Pick<ModelRun, 'job' | 'options'>): ModelRun[] {
    return this.runs.filter((run) => run.isOpen && idOf(run) !== undefined && idOf(run) === idOf(named));
  }

  /** The run that its id stands for. */
  newestWith(named: ModelRun): ModelRun | undefined {
    return this.openWith(named).at(-1) ?? this.runs.findLast((run) => idOf(run) === idOf(named));
  }

  /** Undefined: it is refused. A run that has a key already is not new. */
  enqueue(job: string, input: number, options: EnqueueOptions): ModelRun | undefined {
    const run: ModelRun = { job, options, input, keys: [], phase: 'waiting', isOpen: true, attemptsLeft: 0 };
    const open = this.openWith(run);
    const holder = this.#holders.get(idOf(run)) ?? open.at(-1);
    if (holder !== undefined && options.ifExists === 'keep') return holder;
    if (holder !== undefined && options.ifExists === 'fail') return undefined;
    if (options.ifExists === 'after' && open[1] !== undefined) return Object.assign(open[1], { input });
    if (options.ifExists === 'replace') for (const other of open) this.end(other, 'canceled');
    this.#start(run, options.delay === undefined ? 'waiting' : 'delayed');
    return run;
  }

  end(run: ModelRun, phase: RunState): void {
    Object.assign(run, { phase, isOpen: false });
    const id = idOf(run);
    if (id === undefined || (this.#holders.get(id) ?? run) !== run) return;
    if (phase === 'completed') this.#holders.set(id, run);
    else this.#holders.delete(id);
  }

  fail(run: ModelRun): void {
    run.phase = --run.attemptsLeft > 0 ? 'retrying' : 'failed';
    if (run.phase === 'failed' && run.options.onExhausted === 'fail') this.end(run, 'failed');
  }

  cancelId(named: ModelRun): void {
    for (const run of this.openWith(named)) this.end(run, 'canceled');
    this.#holders.delete(idOf(named));
  }

  retry(run: ModelRun): 'refused' | 'same key' | 'new key' {
    if (!run.isOpen) {
      if (this.openWith(run).length > 0) return 'refused';
      this.#start(run, 'waiting');
      return 'new key';
    }
    if (run.phase === 'failed') run.attemptsLeft = run.options.attempts ?? 0;
    if (run.phase !== 'running' && !this.isBlocked(run)) run.phase = 'waiting';
    return 'same key';
  }

  #start(run: ModelRun, phase: RunState): void {
    Object.assign(run, { phase, isOpen: true, attemptsLeft: run.options.attempts });
    this.runs = [...this.runs.filter((other) => other !== run), run];
    if (idOf(run) !== undefined) this.#holders.set(idOf(run), run);
  }
}
