/**
 * Makes random programs. Each branch that runs beside another begins by waiting, so that the order of completions alone
 * decides what a program computes.
 */
import type { Random } from '../../../../broker/src/shell/platform/random.ts';
import { chance, pick, weighted } from '../../../simulation/fuzz/choice.ts';
import { type Block, type Event, type ForEach, goesOn, type Handler, type Statement, type Work } from './program.ts';
import { COLLECTIONS, CONDITIONS, EXPRESSIONS, KEYS, LISTS } from './vocabulary.ts';

/** What may stand at a place of the program. */
interface Place {
  readonly depth: number;
  /** The errors that something catches. */
  readonly codes: readonly string[];
  readonly lists: readonly string[];
  /** No parallel join waits for this path. */
  readonly mayEnd: boolean;
  /** An inclusive join goes on as soon as this path turns to an end. */
  readonly isAwaited: boolean;
  /** This path may compensate and run several times at once, so no join may stand here. */
  readonly overlaps?: boolean;
  /** Whether a `compensate` around reaches steps here. Where it does and cannot undo them, no compensation may stand. */
  readonly undo: 'unreached' | 'reached' | 'barred';
  /** A step with a compensation handler that a `compensate` here reaches. */
  readonly undoable: string | undefined;
  /** The errors that something around the process or pass catches. A compensation handler may throw them wherever it runs. */
  readonly outerCodes: readonly string[];
}

const DEPTH_MAX = 4;
const CODES = ['E1', 'E2'];

/** The place in a loop, or in a branch that can run several times. */
function repeating(place: Place): Place {
  return place.undo === 'reached' ? { ...place, undo: 'barred' } : place;
}

function caughtBy(handlers: readonly Pick<Handler, 'on' | 'text'>[]): string[] {
  return handlers.flatMap(({ on, text }) => (on !== 'error' ? [] : text === undefined ? CODES : [text]));
}

export class Generator {
  /** The builder may refuse the program: a path may end although a join waits for it, or compensate while its runs overlap. */
  hasTrap = false;
  readonly #random: Random;
  readonly #names: readonly string[];
  readonly #hasEvents: boolean;
  /** The signals that the program waits for so far. */
  readonly #signals: string[] = [];
  #count = 0;
  #forks = 0;
  /** Containers and gateways that may still be added. */
  #left: number;
  /** Whether a forEach may lack `shared`. */
  readonly #writesThrough: boolean;

  /** `hasEvents`: with signals, compensation and event sub-processes. */
  constructor(random: Random, names: readonly string[], hasEvents: boolean, writesThrough = false) {
    this.#writesThrough = writesThrough;
    this.#hasEvents = hasEvents;
    this.#random = random;
    this.#names = names;
    this.#left = 2 + random.integer(5);
  }

  program(): Block {
    const compensation = { undo: 'unreached', undoable: undefined, outerCodes: [] } as const;
    return this.#scope({ depth: 0, codes: [], lists: LISTS, mayEnd: true, isAwaited: false, ...compensation }, false, 2);
  }

  #addsEvent(share: number): boolean {
    return this.#hasEvents && chance(this.#random, share);
  }

  #task(): Statement & Work & { readonly handlers: readonly Handler[] } {
    return { id: this.#id('task'), kind: 'task', inputs: {}, codes: [], handlers: [] };
  }

  /** The content of a process, sub-process or pass. A saga begins with a step to undo, and has a `compensate` that reaches all. */
  #scope(around: Place, waits: boolean, lengthMin = 1): Block {
    const nests = around.depth < DEPTH_MAX - 1;
    const first = nests && around.undo !== 'barred' && this.#addsEvent(around.undo === 'reached' ? 0.6 : 0.25) ? this.#task() : undefined;
    const triggers = nests && this.#addsEvent(first || around.codes.length > 0 ? 0.5 : 0.2) ? this.#triggers() : [];
    const place: Place = { ...around, ...(first && { undo: 'reached', undoable: first.id }) };
    const inner = { ...place, codes: [...place.codes, ...caughtBy(triggers)] };
    const handlers = triggers.map((trigger): Statement => {
      const id = this.#id('on');
      const own: Place = { ...(trigger.interrupting ? place : inner), undo: 'barred', undoable: first?.id, depth: place.depth + 1 };
      const isBlock = first === undefined && trigger.on !== 'signal' && chance(this.#random, 0.3);
      const body = isBlock ? this.#scope(own, false) : this.#reaction(own, trigger.on === 'signal' ? id : undefined);
      const undoes = first ? [{ ...this.#task(), ...(chance(this.#random, 0.2) && { undo: this.#undo(own) }) }, this.#compensate()] : [];
      return { kind: 'eventSubProcess', ...trigger, id, body: [...undoes, ...body] };
    });
    const block = this.#block(inner, waits && !first, lengthMin);
    if (first === undefined) return [...handlers, ...block];
    const steps = [{ ...first, undo: this.#undo(place) }, ...block];
    if (goesOn(steps)) return [...handlers, ...steps, this.#compensate()];
    const last = { id: this.#id('on'), on: 'timer', text: undefined, interrupting: true, body: [this.#compensate()] } as const;
    return [...handlers, { kind: 'eventSubProcess', ...last }, ...steps];
  }

  #compensate(activity?: string): Statement {
    return { id: this.#id('compensate'), kind: 'compensate', ...(activity !== undefined && { activity }) };
  }

  #undo({ outerCodes, lists, depth }: Place): Block {
    const place = { depth: depth + 1, lists, outerCodes, codes: outerCodes, mayEnd: true, isAwaited: false };
    const own: Place = { ...place, undo: 'barred', undoable: undefined };
    return chance(this.#random, 0.5) ? this.#statements({ ...own, depth: depth + 2 }, true) : this.#scope(own, true);
  }

  /** What follows an event. One signal can reach several passes at once, so after it they wait. */
  #reaction(place: Place, signal: string | undefined): Block {
    const body = this.#branch(place, false);
    if (signal === undefined) return body;
    this.#signals.push(signal);
    return [this.#task(), ...body];
  }

  #id(kind: string): string {
    return `${kind}${++this.#count}`;
  }

  #name(): string {
    return pick(this.#random, this.#names);
  }

  #source(): string {
    return chance(this.#random, 0.7) ? this.#name() : pick(this.#random, [...EXPRESSIONS.keys()]);
  }

  #key(): string | undefined {
    return chance(this.#random, 0.6) ? pick(this.#random, KEYS) : undefined;
  }

  #several<T>(min: number, max: number, make: (index: number) => T): T[] {
    return Array.from({ length: min + this.#random.integer(max - min + 1) }, (_, index) => make(index));
  }

  #block(place: Place, waits: boolean, lengthMin = 1): Block {
    const block: Statement[] = [];
    for (let left = lengthMin + this.#random.integer(2); left > 0 && goesOn(block); left--)
      block.push(...this.#statements({ ...place, depth: place.depth + 1 }, waits && block.length === 0));
    return block;
  }

  /** One statement. Tasks around a signal keep its sender and its receivers from running at the same moment. */
  #statements(place: Place, waits: boolean): Block {
    if (!waits && place.undoable !== undefined && chance(this.#random, 0.2))
      return [this.#compensate(chance(this.#random, 0.3) ? place.undoable : undefined)];
    if (this.#signals.length > 0 && chance(this.#random, 0.15)) {
      const inputs = Object.fromEntries(this.#several(0, 2, () => [this.#name(), this.#source()] as const));
      return [
        this.#task(),
        { id: this.#id('throw'), kind: 'throwSignal', signal: pick(this.#random, this.#signals), inputs },
        this.#task(),
      ];
    }
    if (!this.#addsEvent(0.05)) return [this.#statement(place, waits)];
    const id = this.#id('signal');
    this.#signals.push(id);
    return [{ id, kind: 'event', key: undefined, isSignal: true }, this.#task()];
  }

  /** A block that may be empty, and may finish with an end event. */
  #branch(place: Place, waits: boolean): Block {
    const end = chance(this.#random, 0.25) ? this.#end(place) : undefined;
    const mustWait = waits || place.isAwaited;
    if (chance(this.#random, 0.25) && !(mustWait && end !== undefined && end.kind !== 'end')) return end === undefined ? [] : [end];
    const block = this.#block(end === undefined ? place : { ...place, mayEnd: place.mayEnd || end.kind === 'end' }, mustWait);
    return end !== undefined && goesOn(block) ? [...block, end] : block;
  }

  #end({ codes, mayEnd }: Place): Statement | undefined {
    const id = this.#id('end');
    if (codes.length > 0 && chance(this.#random, 0.5)) return { id, kind: 'throw', code: pick(this.#random, codes) };
    if (chance(this.#random, 0.25)) return { id, kind: 'terminate' };
    if (!mayEnd && !chance(this.#random, 0.4)) return undefined;
    this.hasTrap ||= !mayEnd;
    return { id, kind: 'end' };
  }

  #statement(place: Place, waits: boolean): Statement {
    const nests = place.depth < DEPTH_MAX && this.#left > 0 ? 1 : 0;
    const isFree = waits ? 0 : 1;
    const joins = place.overlaps ? 0 : nests;
    const kind = weighted(this.#random, [
      [6, 'task'],
      [0.5, 'userTask'],
      [0.7, 'event'],
      [isFree, 'script'],
      [0.3 * isFree, 'decision'],
      [3 * nests, 'forEach'],
      [2 * nests, 'call'],
      [place.undo === 'reached' ? 8 * nests : nests, 'subProcess'],
      [2.5 * joins, 'parallel'],
      [0.5 * nests, 'race'],
      [1.5 * nests, 'loop'],
      [nests * isFree, 'exclusive'],
      [2 * joins * isFree, 'inclusive'],
    ] as const);
    const id = this.#id(kind);
    if (kind === 'event') return { id, kind, key: this.#key() };
    if (kind === 'script') return { id, kind, expression: pick(this.#random, ['=a', '=[a, b]']), result: this.#name() };
    if (kind === 'decision') return { id, kind, result: this.#name() };
    if (kind !== 'task' && kind !== 'userTask') this.#left--;
    if (kind === 'loop') return this.#loop(id, place, waits);
    if (kind === 'parallel' || kind === 'race' || kind === 'exclusive' || kind === 'inclusive') return this.#gateway(id, kind, place);
    const handlers =
      place.depth < DEPTH_MAX && chance(this.#random, this.#hasEvents && kind === 'subProcess' ? 0.9 : 0.3) ? this.#handlers(place) : [];
    const inner = {
      ...place,
      codes: [...place.codes, ...caughtBy(handlers)],
      mayEnd: true,
      isAwaited: false,
      overlaps: false,
      undoable: undefined,
    };
    const undo = place.undo === 'reached' && chance(this.#random, 0.5) ? this.#undo(place) : undefined;
    return { id, handlers, ...this.#work(kind, inner, waits), ...(undo && { undo }) };
  }

  #loop(id: string, place: Place, waits: boolean): Statement {
    const until = `${id}IsDone`;
    const forksBefore = this.#forks;
    const body = this.#block(repeating(place), waits);
    this.hasTrap ||= place.undoable !== undefined && this.#forks > forksBefore + 1;
    const last: Statement = { id: this.#id('task'), kind: 'task', inputs: {}, codes: [], decides: until, handlers: [] };
    return { id, kind: 'loop', until, body: goesOn(body) ? [...body, last] : [...body.slice(0, -1), last] };
  }

  #gateway(id: string, kind: 'parallel' | 'race' | 'exclusive' | 'inclusive', place: Place): Statement {
    if (kind === 'race') return { id, kind, branches: this.#several(2, 2, () => this.#racer(place)) };
    if (kind !== 'exclusive') this.#forks++;
    if (kind === 'parallel') {
      const joined = { ...place, mayEnd: false };
      return {
        id,
        kind,
        branches: this.#several(2, 3, (at) => ({ body: at === 0 ? this.#block(joined, true) : this.#branch(joined, true) })),
      };
    }
    const inner = { ...place, isAwaited: place.isAwaited || kind === 'inclusive' };
    const conditions = [...this.#several(1, 2, () => ({ condition: pick(this.#random, [...CONDITIONS.keys()]) })), {}];
    return { id, kind, branches: conditions.map((one) => ({ ...one, body: this.#branch(inner, false) })) };
  }

  #racer(place: Place): Event & { readonly body: Block } {
    const id = this.#id('event');
    if (this.#addsEvent(0.3)) return { id, key: undefined, isSignal: true, body: this.#reaction(place, id) };
    return { id, key: this.#key(), body: this.#branch(place, false) };
  }

  #triggers(): Omit<Handler, 'id' | 'body'>[] {
    const all = [
      { on: 'error', text: pick(this.#random, CODES), interrupting: true },
      { on: 'error', text: undefined, interrupting: true },
      { on: 'timer', text: undefined, interrupting: chance(this.#random, 0.5) },
      { on: 'message', text: pick(this.#random, KEYS), interrupting: chance(this.#random, 0.5) },
    ] as const;
    const signals = this.#addsEvent(0.35) ? [{ on: 'signal', text: undefined, interrupting: chance(this.#random, 0.5) } as const] : [];
    return [...all.filter(() => chance(this.#random, 0.35)), ...signals];
  }

  #handlers(place: Place): Handler[] {
    return this.#triggers().map((one) => {
      const id = this.#id('on');
      const overlaps = place.overlaps === true || place.undoable !== undefined;
      const own = one.interrupting ? place : { ...(one.on === 'timer' ? place : repeating(place)), mayEnd: true, overlaps };
      return { ...one, id, body: this.#reaction(own, one.on === 'signal' ? id : undefined) };
    });
  }

  #work(kind: Work['kind'], place: Place, waits: boolean): Work {
    if (kind === 'userTask') return { kind };
    if (kind === 'task') {
      const inputs = chance(this.#random, 0.4) ? this.#several(1, 3, () => [this.#name(), this.#source()] as const) : [];
      return { kind, inputs: Object.fromEntries(inputs), codes: place.codes };
    }
    if (kind === 'subProcess') return { kind, body: this.#scope(place, waits) };
    if (kind === 'call') return { kind, body: this.#scope({ ...place, undo: 'unreached', outerCodes: place.codes }, waits) };
    const options = this.#forEach(place, waits);
    const lists = place.lists.filter((name) => name !== options.element);
    return { kind, options, body: this.#scope({ ...repeating(place), lists, outerCodes: place.codes }, waits || !options.sequential) };
  }

  #forEach({ lists }: Place, waits: boolean): ForEach {
    const collection = pick(this.#random, [...lists, ...COLLECTIONS.keys()].slice(0, waits ? -1 : undefined));
    const nameOrList = (share: number) => (lists.includes(collection) && chance(this.#random, share) ? collection : this.#name());
    const element = nameOrList(0.1);
    const output = { element: this.#source(), collection: nameOrList(0.25) };
    const shared = this.#name();
    return {
      collection,
      element,
      sequential: chance(this.#random, 0.4),
      ...(chance(this.#random, 0.7) && { output }),
      ...(!this.#writesThrough && { shared: [] }),
      ...(chance(this.#random, 0.2) && shared !== element && shared !== 'loopCounter' && { shared: [shared] }),
    };
  }
}
