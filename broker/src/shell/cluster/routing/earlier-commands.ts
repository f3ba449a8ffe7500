/**
 * Finds out what became of a command whose answer was lost, by searching the leader's log for its request number. Either the log has the
 * command, and the event or rejection that followed is its answer, or the command was never written and can be submitted again.
 */
import type { AnyCommand, AnyRecord, CommandOf } from '../../../core/protocol/record.ts';
import type { ValueTypeName } from '../../../core/protocol/value-types.ts';
import type { Answer, Partition, RecordReader } from '../../partition/replica/partition.ts';
import { sleep, type Timers } from '../../platform/timers.ts';

/**
 * Most positions that are searched, counted from the end of the log. They take a few tenths of a
 * second.
 */
const SEARCHED_POSITIONS_MAX = 500_000;
/** Records that are read at once. */
const READ_RECORDS_MAX = 1_000;
/** Pause when there are no further records yet, in milliseconds. */
const READ_PAUSE_MS = 5;
/** How long to wait for the events of a command that is committed, in milliseconds. */
const ANSWER_WAIT_MS = 1_000;
/** What was read is kept for so long after the last search, in milliseconds. */
const KEPT_MS = 10_000;

/** Value types whose commands are not answered by their first event: the answer comes later, or contains more than the event. */
const ANSWERED_LATER: ReadonlySet<ValueTypeName> = new Set(['MESSAGE_CORRELATION', 'SCHEDULE', 'USER_TASK']);
/** The events that answer commands about a run. The others are answered with a view of the run, which is not in the log. */
const RUN_ANSWERS: Readonly<Record<string, string>> = { SEND: 'SENT', LINK: 'LINKED', DELETE: 'DELETED' };

/** A command in the log. */
interface Found {
  readonly command: AnyRecord;
  /** The first event of its value type, or its rejection. */
  answer: AnyRecord | undefined;
}

/**
 * What a search finds. `absent`: the command was never written. `unanswered`: it was written or may
 * have been, and its answer cannot be found.
 */
export type Finding = Answer | 'absent' | 'unanswered';

/** A part of the log that was read once for many searches. */
interface Section {
  /** Position before the first record that was read. */
  readonly after: number;
  readonly reader: RecordReader;
  /** Everything before this position is in the maps. The reader itself may be further. */
  nextPosition: number;
  readonly byRequest: Map<number, Found>;
  readonly byPosition: Map<number, Found>;
  /** The read that is under way. */
  reading: Promise<void> | undefined;
  isOpen: boolean;
  cancelEnd: () => void;
}

export class EarlierCommands {
  readonly #partition: Partition;
  readonly #timers: Timers;
  #section: Section | undefined;

  constructor(partition: Partition, timers: Timers) {
    this.#partition = partition;
    this.#timers = timers;
  }

  /** Looks for the command with this request number behind a position. This broker must lead. */
  async find(requestId: number, after: number): Promise<Finding> {
    const { committedPosition } = this.#partition.status();
    const start = Math.max(after, committedPosition - SEARCHED_POSITIONS_MAX);
    const section = this.#sectionAfter(start);
    try {
      while (section.nextPosition <= committedPosition) await this.#read(section);
      const found = section.byRequest.get(requestId);
      const isComplete = start === after && section.reader.firstPosition <= after + 1;
      if (found === undefined) return isComplete ? 'absent' : 'unanswered';
      if (found.answer === undefined) await this.#awaitAnswer(section, found);
      return answerOf(found);
    } catch {
      // The log cannot be read, or the search took so long that the section was closed.
      return 'unanswered';
    }
  }

  /**
   * Returns a section that covers the log after a position. A section that it replaces stays open until its timer ends, as searches may
   * read it.
   */
  #sectionAfter(after: number): Section {
    let section = this.#section;
    if (section === undefined || !section.isOpen || section.after > after) {
      const reader = this.#partition.readRecords(after + 1);
      const [byRequest, byPosition] = [new Map<number, Found>(), new Map<number, Found>()];
      section = {
        after,
        reader,
        nextPosition: after + 1,
        byRequest,
        byPosition,
        reading: undefined,
        isOpen: true,
        cancelEnd: () => undefined,
      };
      this.#section = section;
    }
    const current = section;
    current.cancelEnd();
    current.cancelEnd = this.#timers.schedule(KEPT_MS, () => this.#end(current));
    return current;
  }

  #end(section: Section): void {
    section.isOpen = false;
    section.reader.close();
    if (this.#section === section) this.#section = undefined;
  }

  /**
   * Reads the next records, or waits a moment when there are none. Searches at the same time share
   * one read.
   */
  #read(section: Section): Promise<void> {
    section.reading ??= this.#readNext(section).finally(() => {
      section.reading = undefined;
    });
    return section.reading;
  }

  async #readNext(section: Section): Promise<void> {
    if (!section.isOpen) throw new Error('the section was closed');
    const { reader, nextPosition, byRequest, byPosition } = section;
    for (const record of await reader.next(READ_RECORDS_MAX)) add(byRequest, byPosition, record);
    section.nextPosition = reader.nextPosition;
    if (section.nextPosition === nextPosition) await sleep(this.#timers, READ_PAUSE_MS);
  }

  /** The events of a committed command are committed with the next batch. */
  async #awaitAnswer(section: Section, found: Found): Promise<void> {
    let isOver = false;
    const cancelTimer = this.#timers.schedule(ANSWER_WAIT_MS, () => {
      isOver = true;
    });
    while (found.answer === undefined && !isOver) await this.#read(section);
    cancelTimer();
  }
}

function add(byRequest: Map<number, Found>, byPosition: Map<number, Found>, record: AnyRecord): void {
  if (record.recordType === 'COMMAND') {
    if (record.requestId === 0) return;
    const found: Found = { command: record, answer: undefined };
    byRequest.set(record.requestId, found);
    byPosition.set(record.position, found);
    return;
  }
  const found = byPosition.get(record.sourcePosition);
  if (found === undefined || found.answer !== undefined) return;
  if (record.recordType === 'COMMAND_REJECTION' || (record.valueType === found.command.valueType && !isNote(record))) found.answer = record;
}

/**
 * Whether the event only stores the answer to another, earlier request: a run that loses its id to a new run records its own creation, so
 * that repeats of that request are still recognized. Such an event is not the answer to the command that caused it.
 */
function isNote(event: AnyRecord): boolean {
  return event.valueType === 'PROCESS_INSTANCE_CREATION' && event.intent === 'JOINED' && event.value.processInstanceKey >= 0;
}

/** Whether the answer to a command is the result of the process instance that it creates. */
export function awaitsResult(command: AnyCommand): command is CommandOf<'PROCESS_INSTANCE_CREATION'> {
  return command.intent === 'CREATE_WITH_AWAITING_RESULT';
}

function answerOf({ command, answer }: Found): Finding {
  if (answer === undefined) return 'unanswered';
  const isOther = command.valueType === 'RUN' && answer.intent !== RUN_ANSWERS[command.intent];
  const isLater = ANSWERED_LATER.has(command.valueType) || awaitsResult(command);
  if ((isOther || isLater) && answer.recordType === 'EVENT') return 'unanswered';
  return { kind: 'record', record: answer, position: command.position };
}
