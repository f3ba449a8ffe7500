/**
 * The inbox of a partition: commands that wait to be appended to the log. It applies backpressure by number, by bytes and by the expected
 * wait. Commands that end work, such as job outcomes, have higher limits and overtake those that begin work when not all fit into a batch.
 */
import { type AnyCommand, variablesOf } from '../../../../core/protocol/record.ts';

/** Limit of waiting commands. Further ones are refused as "not written". */
export const INBOX_COMMANDS_MAX = 10_000;
/** Limit of waiting bytes. */
export const INBOX_BYTES_MAX = 64 * 1024 * 1024;
/**
 * Limit of the wait of a command that begins work, in milliseconds. Without it, 10,000 of them would wait for seconds, and clients would
 * give up on work that the broker still does. A partition that needs longer than this for one full batch cannot meet the limit.
 */
export const INBOX_WAIT_MS_MAX = 500;
/** A command may wait so many times as long as expected, because the pace changes meanwhile. */
const WAIT_MARGIN = 2;
/**
 * The pace may change by more than that, as when a burst begins. So a full inbox refuses the commands that have waited for
 * so many milliseconds. The rest of the limit is for the batches before and behind this wait.
 */
const LATE_MS = 0.6 * INBOX_WAIT_MS_MAX;
/** The reason of that refusal. */
export const LATE_REASON = `the inbox is full: the command would wait for more than ${INBOX_WAIT_MS_MAX} ms; retry later`;
/**
 * Commands that end work have limits that are higher by this factor: outcomes of jobs and
 * cancellations.
 */
const EXEMPT_FACTOR = 4;
/**
 * While more commands wait than fit into one batch, a batch gets only so many bytes of those that begin work. That keeps it short, so
 * workers that have finished their jobs do not idle until the next one.
 */
const BEGINNING_BYTES_MAX = 128 * 1024;
/**
 * The inbox counts as overloaded if it became full this long ago and has not been empty since, in milliseconds. A long queue helps with a
 * burst, but in a lasting overload it only makes all commands wait.
 */
const OVERLOAD_MS = 1_000;
/**
 * The most bytes of commands that begin work in an overloaded inbox. It is more than one batch takes, so the inbox does not run empty. It
 * is not much more, because each garbage collection copies what waits.
 */
const OVERLOAD_BYTES_MAX = 1.5 * BEGINNING_BYTES_MAX;

/**
 * So many commands that begin work may always wait, however long that takes. A few callers who each wait for their answer
 * slow down with the broker, so on a busy host a refusal would only turn a slow call into a failed one.
 */
export const FEW_COMMANDS = 64;

/** A command that waits to be appended. */
export interface WaitingCommand {
  readonly command: AnyCommand;
  /** Number of the request that waits for the answer; 0 for none. */
  readonly requestId: number;
  readonly bytes: number;
  /**
   * Whether it ends work, like a job outcome or a cancellation. Also true of a progress report, which its job's outcome must not overtake.
   */
  readonly endsWork: boolean;
  /** See `SubmitOptions.keepsSealed`. */
  readonly keepsSealed?: boolean | undefined;
}

/** Estimates the size of an encoded command by the members that clients can make large. */
export function estimateBytes(command: AnyCommand): number {
  let size = 512 + variablesOf(command).length;
  if (command.valueType === 'DEPLOYMENT') for (const { resource } of command.value.resources) size += resource.length;
  if (command.valueType === 'RUN') size += command.value.orEnqueue.input.length;
  return size;
}

/** A waiting command, and its number in the order of arrival. */
type Arrived = readonly [number: number, waiting: WaitingCommand];

/**
 * Gives the commands in the order of arrival, as long as they all fit into one batch. Otherwise those that
 * end work come first: a broker that gets too much must finish what it has begun.
 */
export class Inbox {
  #ending: Arrived[] = [];
  #beginning: Arrived[] = [];
  #arrived = 0;
  #bytes = 0;
  #beginningBytes = 0;
  /** When the inbox was first full since it was empty. */
  #fullSinceMs: number | undefined;
  #isOverloaded = false;
  /** Whether arriving commands have filled the inbox since it was last empty, as opposed to a partition that has merely slowed down. */
  #wasFilled = false;
  /** The limit of the last batch. */
  #batchBytes = 0;
  readonly #pace = new Pace();
  /** For each batch that left commands waiting: its time, and how many commands had arrived by then. That dates the waiting commands. */
  readonly #passed: { readonly atMs: number; readonly arrived: number }[] = [];

  get commands(): number {
    return this.#ending.length + this.#beginning.length;
  }

  get bytes(): number {
    return this.#bytes;
  }

  /** Returns why a command of this size is refused; undefined when it is accepted. */
  refusal(bytes: number, exempt: boolean): string | undefined {
    const factor = exempt ? EXEMPT_FACTOR : 1;
    const commandsMax = INBOX_COMMANDS_MAX * factor;
    const bytesMax = INBOX_BYTES_MAX * factor;
    if (this.commands >= commandsMax) return `the inbox is full: ${this.commands} commands are waiting (limit ${commandsMax}); retry later`;
    if (this.#bytes + bytes > bytesMax) return `the inbox is full: ${this.#bytes} bytes are waiting (limit ${bytesMax}); retry later`;
    if (exempt || this.#beginning.length < FEW_COMMANDS) return undefined;
    if (this.#isOverloaded && this.#beginningBytes >= OVERLOAD_BYTES_MAX)
      return `the inbox is full: for more than ${OVERLOAD_MS} ms, more commands have come than the partition can do; retry later`;
    // With less than a batch, the next one empties the inbox. Then the pace could not be measured any more.
    if (this.#bytes <= this.#batchBytes) return undefined;
    const waitMs = WAIT_MARGIN * this.#pace.waitMs(this.#beginning.length);
    if (waitMs > INBOX_WAIT_MS_MAX)
      return `the inbox is full: the command could wait ${Math.round(waitMs)} ms (limit ${INBOX_WAIT_MS_MAX}); retry later`;
    return undefined;
  }

  /** Whether every command that begins work is refused. */
  get isFull(): boolean {
    return this.refusal(0, false) !== undefined;
  }

  add(waiting: WaitingCommand): void {
    (waiting.endsWork ? this.#ending : this.#beginning).push([this.#arrived++, waiting]);
    this.#bytes += waiting.bytes;
    if (waiting.endsWork) return;
    this.#beginningBytes += waiting.bytes;
    this.#wasFilled ||= this.isFull;
  }

  /**
   * Takes commands for one batch: at most `bytesMax` of those that end work, and as much of the others, or
   * {@link BEGINNING_BYTES_MAX} if not all fit. At least one, however large it is. `nowMs`: the time, from
   * any moment on.
   */
  take(bytesMax: number, nowMs: number): WaitingCommand[] {
    this.#batchBytes = bytesMax;
    if (this.isFull) this.#fullSinceMs ??= nowMs;
    const isMore = this.#isOverloaded || this.#bytes > bytesMax;
    const ending = countWithin(this.#ending, bytesMax);
    const beginning = countWithin(this.#beginning, isMore ? Math.min(bytesMax, BEGINNING_BYTES_MAX) : bytesMax);
    const taken = inOrder(this.#ending.splice(0, ending), this.#beginning.splice(0, beginning));
    this.#pace.taken(beginning, this.#beginning.length > 0, nowMs);
    for (const { bytes, endsWork } of taken) {
      this.#bytes -= bytes;
      if (!endsWork) this.#beginningBytes -= bytes;
    }
    if (this.#beginning.length === 0) {
      this.#fullSinceMs = undefined;
      this.#wasFilled = false;
    }
    this.#notePassed(nowMs);
    this.#isOverloaded = this.#fullSinceMs !== undefined && nowMs - this.#fullSinceMs >= OVERLOAD_MS;
    return taken;
  }

  /**
   * Takes the commands that begin work and have waited too long. The caller must refuse them. There are none unless
   * commands have filled the inbox: a burst that it has taken as a whole is done as a whole, however long that takes.
   */
  takeLate(nowMs: number): WaitingCommand[] {
    if (!this.#wasFilled || this.#beginning.length <= FEW_COMMANDS) return [];
    const arrived = this.#passed.findLast(({ atMs }) => nowMs - atMs >= LATE_MS)?.arrived ?? 0;
    const kept = this.#beginning.findIndex(([number]) => number >= arrived);
    const late = this.#beginning.splice(0, kept < 0 ? this.#beginning.length : kept).map(([, waiting]) => waiting);
    for (const { bytes } of late) {
      this.#bytes -= bytes;
      this.#beginningBytes -= bytes;
    }
    return late;
  }

  /** Takes all commands. */
  takeAll(): WaitingCommand[] {
    this.#isOverloaded = false;
    return this.take(Number.MAX_SAFE_INTEGER, 0);
  }

  /** Notes that the commands that still wait were there at this time. So no command needs a look at the clock. */
  #notePassed(nowMs: number): void {
    const oldest = this.#beginning[0]?.[0];
    while (this.#passed[0] !== undefined && this.#passed[0].arrived <= (oldest ?? this.#arrived)) this.#passed.shift();
    if (oldest !== undefined) this.#passed.push({ atMs: nowMs, arrived: this.#arrived });
  }
}

/** Time over which the pace of a full inbox is measured, in milliseconds. Older figures count half. */
const PACE_MS = 1_000;
/** The assumed time for one command until the pace is measured, in milliseconds. It lets 2,500 commands of a first burst in. */
const FIRST_COMMAND_MS = 0.1;

/** How fast commands leave a queue, measured only while some of them must stay. */
class Pace {
  #commands = 0;
  #elapsedMs = 0;
  #lastMs: number | undefined;
  /** Those that were taken last. The next call tells how long they have needed. */
  #lastCommands = 0;

  /** `isMore`: others are still waiting. If not, the time until the next call says nothing about the pace. */
  taken(commands: number, isMore: boolean, nowMs: number): void {
    if (this.#lastMs !== undefined) {
      this.#commands += this.#lastCommands;
      this.#elapsedMs += nowMs - this.#lastMs;
    }
    const share = this.#elapsedMs > PACE_MS ? 0.5 : 1;
    this.#commands *= share;
    this.#elapsedMs *= share;
    this.#lastMs = isMore ? nowMs : undefined;
    this.#lastCommands = commands;
  }

  /** Returns how long the last of so many commands will wait. */
  waitMs(commands: number): number {
    return this.#commands === 0 ? commands * FIRST_COMMAND_MS : (commands * this.#elapsedMs) / this.#commands;
  }
}

/** Merges two queues by the order of arrival. */
function inOrder(one: readonly Arrived[], other: readonly Arrived[]): WaitingCommand[] {
  const merged: WaitingCommand[] = [];
  let next = 0;
  for (const [number, waiting] of one) {
    for (; (other[next]?.[0] ?? Number.POSITIVE_INFINITY) < number; next++) merged.push((other[next] as Arrived)[1]);
    merged.push(waiting);
  }
  for (; next < other.length; next++) merged.push((other[next] as Arrived)[1]);
  return merged;
}

/** Returns how many of the first commands have at most so many bytes together, but at least one. */
function countWithin(queue: readonly Arrived[], bytesMax: number): number {
  let bytes = 0;
  const end = queue.findIndex(([, waiting], index) => (bytes += waiting.bytes) > bytesMax && index > 0);
  return end < 0 ? queue.length : end;
}
