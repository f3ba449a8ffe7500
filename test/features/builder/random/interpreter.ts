/** Runs a program as ordinary async code. It shares nothing with the builder and the engine. */
import { type Block, type Event, type ForEach, goesOn, type Handler, type Statement, type Variables, type Work } from './program.ts';
import { COLLECTIONS, CONDITIONS, EXPRESSIONS, OUTPUT_VARIABLES } from './vocabulary.ts';

/** The variables of a process or of a pass. */
class Scope {
  readonly own: Map<string, unknown>;
  readonly assigned = new Set<string>();
  /** Called for each write that the scope keeps. */
  onAssigned: ((name: string, value: unknown) => void) | undefined;
  readonly #outer: Scope | undefined;
  readonly #shared: readonly string[];

  constructor(own: Iterable<readonly [string, unknown]>, outer?: Scope, shared: readonly string[] = []) {
    this.own = new Map(own);
    this.#outer = outer;
    this.#shared = shared;
  }

  all(): Map<string, unknown> {
    return new Map([...(this.#outer?.all() ?? []), ...this.own]);
  }

  assign(name: string, value: unknown): void {
    if (this.#shared.includes(name)) return this.#outer?.assign(name, value);
    this.own.set(name, value);
    this.assigned.add(name);
    this.onAssigned?.(name, value);
  }

  assignAll(variables: Variables): void {
    for (const [name, value] of Object.entries(variables)) this.assign(name, value);
  }
}

function reader(variables: ReadonlyMap<string, unknown>): (name: string) => unknown {
  return (name) => variables.get(name) ?? null;
}

/** The value of a name or of an expression. */
function evaluate(text: string, variables: ReadonlyMap<string, unknown>): unknown {
  if (variables.has(text)) return variables.get(text);
  return (EXPRESSIONS.get(text) ?? COLLECTIONS.get(text))?.(reader(variables)) ?? null;
}

export class Thrown extends Error {
  readonly code: string;
  readonly variables: Variables;

  constructor(code: string, variables: Variables) {
    super(code);
    this.code = code;
    this.variables = variables;
  }
}

class Terminated extends Error {}

/** Something that the program waits for. */
export interface Wait {
  readonly id: string;
  /** The calls and passes around it, and its id. */
  readonly address: string;
  readonly task: Extract<Work, { kind: 'task' }> | undefined;
  /** What the handler of a job sees, or the correlation key of a message. */
  sees(): unknown;
  finish(outcome: Variables | Thrown): void;
}

/** A step of a block that has begun, and what there is to undo of it. */
interface Compensable {
  readonly id: string;
  readonly inner: Compensable[];
  /** Set when the step completes, and cleared when it is undone. */
  undo: Block | undefined;
  isOver(): boolean;
}

/** Takes the compensation handlers of steps that are over. */
function takeUndos(compensables: readonly Compensable[]): Block[] {
  return compensables
    .filter((compensable) => compensable.isOver())
    .flatMap((compensable) => {
      const { undo } = compensable;
      compensable.undo = undefined;
      return [...(undo ? [undo] : []), ...takeUndos(compensable.inner)];
    });
}

/** The handler of an error among some: one with its code comes first. */
function catcherOf(handlers: readonly Handler[], error: unknown): Handler | undefined {
  const catching = handlers.filter(({ on }) => on === 'error');
  return error instanceof Thrown
    ? (catching.find(({ text }) => text === error.code) ?? catching.find(({ text }) => text === undefined))
    : undefined;
}

function inputsOf(sources: Readonly<Record<string, string>>, before: ReadonlyMap<string, unknown>): Map<string, unknown> {
  const inputs = new Map<string, unknown>();
  for (const [name, source] of Object.entries(sources))
    inputs.set(name, evaluate(source, before.has(source) ? before : new Map([...before, ...inputs])));
  return inputs;
}

interface Context {
  readonly scope: Scope;
  readonly path: string;
  /** Whatever waits under one of these is cancelled when it is aborted. */
  readonly signals: readonly AbortSignal[];
  /** The steps of the block, and in an event sub-process those of the block around it. */
  readonly compensables: Compensable[];
  readonly outerCompensables: readonly Compensable[];
  /** Runs a block beside this one. The process or sub-process waits for it. */
  readonly detach: (block: Block, context: Context) => void;
}

function cancellable(context: Context): [Context, () => void] {
  const controller = new AbortController();
  return [{ ...context, signals: [...context.signals, controller.signal] }, () => controller.abort('cancelled')];
}

/** What a join does that waits for a path which has ended. */
const NEVER = () => new Promise<never>(() => {});

export class Interpreter {
  /** The variables at the end; undefined until then. */
  result: Variables | undefined;
  /** One signal has interrupted several runs with one address. Either may go on first, so their waits cannot be told apart. */
  isAmbiguous = false;
  readonly #interrupting = new Set<string>();
  #waits: { readonly wait: Wait; readonly signals: readonly AbortSignal[]; readonly place: number }[] = [];
  #places = 0;

  constructor(program: Block, variables: Variables) {
    const scope = new Scope(Object.entries(variables));
    const context = { scope, path: '', signals: [], compensables: [], outerCompensables: [], detach: () => {} };
    void this.#group(program, context).then(() => (this.result = Object.fromEntries(scope.own)));
  }

  broadcast(signal: string, variables: Variables): void {
    const receivers = this.waits.filter(({ id }) => id === signal);
    this.isAmbiguous ||= this.#interrupting.has(signal) && new Set(receivers.map(({ address }) => address)).size < receivers.length;
    for (const wait of receivers) wait.finish(variables);
  }

  /** The oldest first. */
  get waits(): Wait[] {
    return this.#waits.filter(({ signals }) => !signals.some(({ aborted }) => aborted)).map(({ wait }) => wait);
  }

  #wait(id: string, { path, signals }: Context, sees: () => unknown, task?: Wait['task'], place = this.#places++): Promise<Variables> {
    return new Promise((resolve, reject) => {
      const finish = (outcome: Variables | Thrown) => {
        this.#waits = this.#waits.filter((one) => one.wait.finish !== finish);
        if (outcome instanceof Thrown) reject(outcome);
        else resolve(outcome);
      };
      this.#waits.push({ wait: { id, address: `${path}${id}`, task, sees, finish }, signals, place });
      this.#waits.sort((one, other) => one.place - other.place);
    });
  }

  #event({ id, key }: Event, context: Context): Promise<Variables> {
    const value = key === undefined ? undefined : context.scope.all().get(key);
    return this.#wait(id, context, () => value);
  }

  /** A process, sub-process or pass: it is over when all its paths are, or the event sub-process that interrupts them. */
  async #group(block: Block, outer: Context): Promise<void> {
    const [inner, cancel] = cancellable(outer);
    const handlers = block.filter((statement) => statement.kind === 'eventSubProcess');
    const react = ({ body }: Handler, context: Context) =>
      this.#group(body, { ...context, compensables: [], outerCompensables: outer.compensables });
    const ending = new Promise<Handler | undefined>((resolve, reject) => {
      let open = 0;
      const fail = (error: Error) => {
        cancel();
        const handler = catcherOf(handlers, error);
        if (handler && error instanceof Thrown) outer.scope.assignAll(error.variables);
        if (handler || error instanceof Terminated) resolve(handler);
        else reject(error);
      };
      const track = (path: Promise<unknown>) => {
        open++;
        path.then(() => --open === 0 && resolve(undefined), fail);
      };
      const detach = (path: Block, context: Context) => track(this.#block(path, { ...context, detach }));
      for (const handler of handlers)
        if (handler.on !== 'error') void this.#listen(handler, inner, () => track(react(handler, inner))).then(resolve);
      detach(block.slice(handlers.length), inner);
    });
    const interruption = await ending.finally(cancel);
    if (interruption) await react(interruption, outer);
  }

  async #compensate(activity: string | undefined, context: Context): Promise<void> {
    const compensables = [...context.compensables, ...context.outerCompensables].filter(({ id }) => (activity ?? id) === id);
    await Promise.all(takeUndos(compensables).map((undo) => this.#group(undo, { ...context, compensables: [], outerCompensables: [] })));
  }

  /** Returns false if the path has ended. */
  async #block(block: Block, context: Context): Promise<boolean> {
    for (const statement of block) if (!(await this.#statement(statement, context))) return false;
    return true;
  }

  /** No join waits for a branch that cannot arrive. */
  async #branch(block: Block, context: Context): Promise<boolean> {
    if (goesOn(block)) return this.#block(block, context);
    context.detach(block, context);
    return false;
  }

  async #statement(statement: Statement, context: Context): Promise<boolean> {
    const { scope } = context;
    if ('handlers' in statement) return this.#guarded(statement, context);
    if ('branches' in statement) return this.#gateway(statement, context);
    if (statement.kind === 'throw') throw new Thrown(statement.code, {});
    if (statement.kind === 'terminate') throw new Terminated();
    if (statement.kind === 'script') scope.assign(statement.result, evaluate(statement.expression, scope.all()));
    if (statement.kind === 'decision') scope.assign(statement.result, evaluate('=[a, b]', scope.all()));
    if (statement.kind === 'compensate') await this.#compensate(statement.activity, context);
    if (statement.kind === 'throwSignal') this.broadcast(statement.signal, Object.fromEntries(inputsOf(statement.inputs, scope.all())));
    if (statement.kind === 'event') scope.assignAll(await this.#event(statement, context));
    if (statement.kind !== 'loop') return statement.kind !== 'end';
    do if (!(await this.#block(statement.body, context))) return false;
    while (scope.all().get(statement.until) !== true);
    return true;
  }

  async #gateway(gateway: Extract<Statement, { branches: unknown }>, context: Context): Promise<boolean> {
    if (gateway.kind === 'race') {
      const [racing, cancel] = cancellable(context);
      const first = await Promise.race(gateway.branches.map(async (one) => ({ ...one, brought: await this.#event(one, racing) })));
      cancel();
      context.scope.assignAll(first.brought);
      return this.#branch(first.body, context);
    }
    if (gateway.kind === 'parallel') {
      const arrived = await Promise.all(gateway.branches.map(({ body }) => this.#branch(body, context)));
      const isMissing = gateway.branches.some(({ body }, at) => goesOn(body) && !arrived[at]);
      return arrived.includes(true) && (!isMissing || NEVER());
    }
    const holding = gateway.branches.filter(({ condition = '' }) => CONDITIONS.get(condition)?.(reader(context.scope.all())));
    const taken = holding.length === 0 ? gateway.branches.slice(-1) : holding.slice(0, gateway.kind === 'exclusive' ? 1 : undefined);
    return (await Promise.all(taken.map(({ body }) => this.#branch(body, context)))).includes(true);
  }

  /** Work with its handlers: try and catch, and a race against timers and messages. */
  async #guarded(statement: Extract<Statement, { handlers: unknown }>, context: Context): Promise<boolean> {
    const [inner, cancel] = cancellable(context);
    const { handlers } = statement;
    const compensable: Compensable = {
      id: statement.id,
      inner: [],
      undo: undefined,
      isOver: () => inner.signals.some(({ aborted }) => aborted),
    };
    context.compensables.push(compensable);
    const events = handlers
      .filter(({ on }) => on !== 'error')
      .map((handler) => this.#listen(handler, inner, () => context.detach(handler.body, context)));
    const work = this.#work(statement.id, statement, { ...inner, compensables: compensable.inner, outerCompensables: [] }).then(
      () => void (compensable.undo = statement.undo),
      (error: unknown) => {
        const handler = catcherOf(handlers, error);
        if (handler === undefined || !(error instanceof Thrown)) throw error;
        context.scope.assignAll(error.variables);
        return handler;
      },
    );
    const handler = await Promise.race([work, ...events]).finally(cancel);
    return handler === undefined || this.#branch(handler.body, context);
  }

  /** Resolves when the handler interrupts. One that does not is run by `runBeside`. */
  async #listen(handler: Handler, context: Context, runBeside: () => void): Promise<Handler> {
    const key = handler.text === undefined ? undefined : context.scope.all().get(handler.text);
    if (handler.interrupting) this.#interrupting.add(handler.id);
    // It is one subscription for all its events, so it keeps its place among those of other runs.
    const place = this.#places++;
    do {
      context.scope.assignAll(await this.#wait(handler.id, context, () => key, undefined, place));
      if (handler.interrupting) return handler;
      runBeside();
    } while (handler.on !== 'timer');
    return NEVER();
  }

  async #work(id: string, work: Work, context: Context): Promise<void> {
    const { scope } = context;
    if (work.kind === 'userTask') return scope.assignAll(await this.#wait(id, context, () => undefined));
    if (work.kind === 'forEach') return this.#forEach(id, work.options, work.body, context);
    if (work.kind === 'task') {
      const inputs = inputsOf(work.inputs, scope.all());
      return scope.assignAll(await this.#wait(id, context, () => Object.fromEntries([...scope.all(), ...inputs]), work));
    }
    if (work.kind === 'subProcess') return this.#group(work.body, context);
    const called = new Scope(scope.all());
    await this.#group(work.body, { ...context, scope: called, compensables: [], path: `${context.path}${id}/` });
    for (const name of called.assigned) scope.assign(name, called.own.get(name));
  }

  async #forEach(id: string, { collection, element, sequential, output, shared }: ForEach, body: Block, context: Context): Promise<void> {
    const items = evaluate(collection, context.scope.all()) as unknown[];
    const local = ['loopCounter', element, output?.collection, output?.element, OUTPUT_VARIABLES.get(output?.element)];
    const before = new Scope([], context.scope);
    const writeThrough = (name: string, value: unknown) => {
      const around = before.all();
      if (local.includes(name) || !around.has(name)) return;
      if (!sequential) before.own.set(name, around.get(name));
      context.scope.assign(name, value);
    };
    const pass = async (item: unknown, index: number) => {
      const own = new Map<string, unknown>([['loopCounter', index + 1]]).set(element, item);
      const scope = new Scope(own, shared ? context.scope : before, shared);
      if (!shared) scope.onAssigned = writeThrough;
      await this.#group(body, { ...context, scope, compensables: [], path: `${context.path}${id}#${index + 1}/` });
      return output && evaluate(output.element, scope.all());
    };
    const outputs: unknown[] = [];
    if (sequential) for (const [index, item] of items.entries()) outputs.push(await pass(item, index));
    else outputs.push(...(await Promise.all(items.map(pass))));
    if (output) context.scope.assign(output.collection, outputs);
  }
}
