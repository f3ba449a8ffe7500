/** The progress bar of `millrace restore`, on standard error. */
import type { Progress, RestoreStep } from '../app/restore/restored-folder.ts';

/** Characters of the bar. */
const WIDTH = 30;
/** Time between two drawings on a terminal, and between two lines elsewhere. In milliseconds. */
const DRAW_MS = 100;
const LINE_MS = 5_000;

const STEPS: Readonly<Record<RestoreStep, string>> = {
  copy: 'reading the copy',
  cut: 'finding the cut',
  base: 'loading the base',
  replay: 'replaying the log',
  history: 'writing the history',
  check: 'checking all objects',
};

/** On a terminal, one line is redrawn. In a file, each step gets a line at its end, and every few seconds. */
export class ProgressBar {
  readonly #out: Pick<NodeJS.WriteStream, 'write' | 'isTTY'>;
  readonly #signal: AbortSignal;
  #label: string | undefined;
  #drawnMs = 0;

  /** Once `signal` has aborted, the next report of progress throws its reason, which is how a restore is interrupted. */
  constructor(out: Pick<NodeJS.WriteStream, 'write' | 'isTTY'>, signal: AbortSignal) {
    this.#out = out;
    this.#signal = signal;
  }

  readonly begin: Progress = (step, partitionId) => {
    this.#signal.throwIfAborted();
    this.#draw(1);
    this.#label = `${partitionId === undefined ? '' : `partition ${partitionId}: `}${STEPS[step]}`;
    this.#drawnMs = performance.now();
    if (this.#out.isTTY) this.#draw(0);
    return (fraction) => {
      this.#signal.throwIfAborted();
      if (performance.now() - this.#drawnMs >= (this.#out.isTTY ? DRAW_MS : LINE_MS)) this.#draw(fraction);
    };
  };

  /** Must be called before anything else is printed. */
  end(isComplete: boolean): void {
    if (isComplete) this.#draw(1);
    if (this.#out.isTTY && this.#label !== undefined) this.#out.write('\r\u001b[K');
    this.#label = undefined;
  }

  #draw(fraction: number): void {
    if (this.#label === undefined) return;
    this.#drawnMs = performance.now();
    const bar = '#'.repeat(Math.floor(fraction * WIDTH)).padEnd(WIDTH, '-');
    const line = `[${bar}] ${String(Math.floor(fraction * 100)).padStart(3)}% ${this.#label}`;
    this.#out.write(this.#out.isTTY ? `\r${line}\u001b[K` : `${line}\n`);
  }
}
