/** An application under a supervisor, which starts it again whenever its process ends. */
import type { AppProcess } from './app-process.ts';
import type { Ledger, SimWorker } from './ledger.ts';
import type { WorkerPlan } from './plan.ts';
import { type Pausable, startProgram } from './program.ts';

const START_MS = 500;
const PAUSE_MS = 8_000;
const KILLED_CODE = 137;

export interface AppOptions {
  readonly plans: readonly WorkerPlan[];
  readonly address: string;
  readonly ledger: Ledger;
  newProcess(): AppProcess;
}

export class App {
  readonly #options: AppOptions;
  /** Those of the current process. */
  readonly #workers = new Map<SimWorker, Pausable>();
  #process: AppProcess;

  constructor(options: AppOptions) {
    this.#options = options;
    this.#process = this.#start();
  }

  restart(): void {
    this.#process.after(0, () => {
      this.#become('draining');
      this.#process.signals.emit('SIGTERM', 'SIGTERM');
    });
  }

  pause(): void {
    const change = (from: SimWorker['state'], to: SimWorker['state'], call: keyof Pausable): void => {
      for (const [worker, running] of this.#workers) {
        if (worker.state !== from) continue;
        this.#become(to, [worker]);
        running[call]();
      }
    };
    this.#process.after(0, () => change('working', 'paused', 'pause'));
    this.#process.after(PAUSE_MS, () => change('paused', 'working', 'resume'));
  }

  kill(): void {
    this.#process.exit(KILLED_CODE);
  }

  #become(state: SimWorker['state'], workers: Iterable<SimWorker> = this.#workers.keys()): void {
    for (const worker of workers) {
      worker.state = state;
      this.#options.ledger.tell(`${worker.name} is ${state}`);
      this.#options.ledger.mark(`workers.${state}`);
    }
  }

  #start(): AppProcess {
    const { plans, address, ledger } = this.#options;
    const started = this.#options.newProcess();
    started.onExit = (code) => {
      if (code !== 0 && code !== KILLED_CODE) ledger.broken('drains', `${started.host} has exited with ${code}`);
      this.#become(code === KILLED_CODE ? 'killed' : 'exited');
      this.#workers.clear();
      this.#process = this.#start();
    };
    started.after(START_MS, () => {
      for (const [index, plan] of plans.entries()) {
        const name = `${started.host}.${index}/${plan.form}${plan.throws ? '+retry' : ''}/${plan.source}`;
        const worker: SimWorker = { name, plan, state: 'working', openCircuits: new Set() };
        ledger.workers.set(name, worker);
        this.#workers.set(worker, startProgram({ worker, address, ledger, crash: () => started.exit(KILLED_CODE) }));
      }
    });
    return started;
  }
}
