/** How a test adds, counts and takes away the jobs of a scripted gateway. Keys are numbers here, as on the wire. */
import { realTiming } from '../../time/timing.ts';
import { JobStore } from '../job-store.ts';

/** The jobs of a scripted gateway. Variables are an object, or text that is sent as it stands, JSON or not; default `{}`. */
export interface ScriptedJobs {
  /** Jobs that workers hold now. */
  readonly leased: number;
  /** Most jobs leased at any moment. */
  readonly leasedMax: number;
  /** Jobs that were completed or have thrown an error. */
  readonly ended: number;
  /** Adds a job and returns its key. */
  add(type: string, variables?: object | string, headers?: Readonly<Record<string, string>>): bigint;
  /** Gives this type jobs that never run out, each with these variables. */
  addEndless(type: string, variables?: object | string): void;
  /** Removes leased jobs, as the cancellation of their instance does. All job streams are told, also of unknown keys. */
  cancel(keys: readonly bigint[]): void;
  /** Cancels a job as soon as it has been sent to a worker. */
  cancelWhenLeased(key: bigint): void;
  /** Ends a lease, and offers the job again after so many milliseconds if it has retries. Returns false when it is not leased. */
  putBack(key: bigint, retries: number, afterMs: number): boolean;
}

const FIRST_KEY = 2n ** 51n + 1n;
const FIRST_ELEMENT_KEY = 3n;

/** The key of the element instance of a job. */
export const elementKeyOf = (jobKey: bigint): bigint => jobKey - FIRST_KEY + FIRST_ELEMENT_KEY;
/** The reverse of {@link elementKeyOf}. */
export const jobKeyOf = (elementKey: bigint): bigint => elementKey - FIRST_ELEMENT_KEY + FIRST_KEY;

const textOf = (variables: object | string = {}): string => (typeof variables === 'string' ? variables : JSON.stringify(variables));

/** Opens an empty store on the machine's clock, and the test's view of it. */
export function openJobs(): { readonly store: JobStore; readonly jobs: ScriptedJobs } {
  const store = new JobStore(realTiming, { firstKey: Number(FIRST_KEY), endsLeases: true, isFenced: false });
  const jobs: ScriptedJobs = {
    get leased() {
      return store.leased;
    },
    get leasedMax() {
      return store.leasedMax;
    },
    get ended() {
      return store.ended;
    },
    add: (type, variables, headers) => BigInt(store.add(type, { variablesJson: textOf(variables), headersJson: textOf(headers) })),
    addEndless(type, variables) {
      store.endless.set(type, textOf(variables));
      store.deliver();
    },
    cancel: (keys) => store.cancel(keys.map(String)),
    cancelWhenLeased(key) {
      if (store.isLeased(String(key))) jobs.cancel([key]);
      else store.canceledWhenLeased.add(String(key));
    },
    putBack(key, retries, afterMs) {
      const job = store.release(String(key));
      if (job && retries > 0) store.offer({ ...job, retries }, { afterMs });
      return job !== undefined;
    },
  };
  return { store, jobs };
}
