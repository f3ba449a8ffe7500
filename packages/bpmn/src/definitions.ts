/**
 * Writes a process that was built in code as BPMN XML. It turns the builder's nested steps into BPMN's flat graph of elements, joining
 * gateways and sequence flows.
 */
import { handlersOf, refuseFaultyCompensation } from './compensation.ts';
import { isConnected } from './endings.ts';
import { refuseRivals } from './event-steps.ts';
import { separateRuns } from './overlapping-runs.ts';
import type { Element, Path, Step } from './steps.ts';
import { type Xml, xml, xmlText } from './xml.ts';

/** The loose end of a path: the next element gets a sequence flow from here. */
type Tail = Omit<Path, 'steps'> & { readonly from: string; readonly place?: number };

const NAMESPACES = {
  'xmlns:bpmn': 'http://www.omg.org/spec/BPMN/20100524/MODEL',
  'xmlns:xsi': 'http://www.w3.org/2001/XMLSchema-instance',
  'xmlns:zeebe': 'http://camunda.org/schema/zeebe/1.0',
  // Camunda Modeler shows job types and mappings only for a file that names its platform.
  'xmlns:modeler': 'http://camunda.org/schema/modeler/1.0',
  'modeler:executionPlatform': 'Camunda Cloud',
  'modeler:executionPlatformVersion': '8.6.0',
  targetNamespace: 'http://bpmn.io/schema/bpmn',
};

/** Writes a process as BPMN without a diagram, and lists the definitions that it calls. */
export function writeDefinitions(process: Element, start: Element, steps: readonly Step[]): { text: string; called: readonly object[] } {
  const file = new Definitions(process.id, [process.id, start.id, ...idsOf(steps)]);
  const content = new Scope(file, true).write(start, steps, 'end');
  refuseFaultyCompensation(steps);
  const attributes = { id: process.id, name: process.name, isExecutable: 'true' };
  const id = file.freeId(`${process.id}-definitions`);
  const parts = [xml('bpmn:process', attributes, ...content), ...file.roots.values()];
  // Declare Millrace's namespace only if it is used: any change of the file would deploy as a new version of the process.
  const extension = parts.some(usesExtension) ? 'urn:millrace:bpmn:1' : undefined;
  const root = xml('bpmn:definitions', { ...NAMESPACES, 'xmlns:millrace': extension, id }, ...parts);
  return { text: `<?xml version="1.0" encoding="UTF-8"?>${xmlText(root)}`, called: [...file.called] };
}

function usesExtension(part: Xml | string): boolean {
  if (typeof part === 'string') return false;
  return [part.tag, ...Object.keys(part.attributes)].some((name) => name.startsWith('millrace:')) || part.children.some(usesExtension);
}

function idsOf(steps: readonly Step[]): string[] {
  return steps.flatMap(({ element, boundaries = [], body = [], paths = [], loop, undo }) => [
    element.id,
    ...[...boundaries, ...(undo ? [undo] : [])].flatMap((boundary) => [boundary.event.id, ...idsOf(boundary.steps)]),
    ...idsOf([...body, ...paths.flatMap((path) => path.steps), ...(loop?.steps ?? [])]),
  ]);
}

/** What all scopes of a file share: ids, messages, signals and errors. */
class Definitions {
  readonly #ids = new Set<string>();
  /** For each requested id, the last numeric suffix that was used to make it unique. */
  readonly #counts = new Map<string, number>();
  readonly roots = new Map<string, Xml>();
  readonly called = new Set<object>();

  constructor(processId: string, ids: readonly string[]) {
    for (const id of ids) {
      if (this.#ids.has(id))
        throw new RangeError(
          `Expected each id once in the process '${processId}', but '${id}' is used twice. The process and its start event 'start' count, too. To use a job type or message again, take another id and the option type or message`,
        );
      this.#ids.add(id);
    }
  }

  /** An id for something that the user did not name. */
  freeId(wanted: string): string {
    let [id, count] = [wanted, this.#counts.get(wanted) ?? 1];
    while (this.#ids.has(id)) id = `${wanted}-${++count}`;
    this.#counts.set(wanted, count);
    this.#ids.add(id);
    return id;
  }

  /** The event definition of an element that refers to a message, a signal or an error. */
  eventDefinition({ id, message, signal, error }: Element): Xml | undefined {
    if (signal !== undefined)
      return xml('bpmn:signalEventDefinition', { signalRef: this.#root(`${id}-signal`, xml('bpmn:signal', { name: signal })) });
    if (message !== undefined) {
      const { name } = message;
      const subscription = message.subscription && xml('bpmn:extensionElements', {}, message.subscription);
      return xml('bpmn:messageEventDefinition', { messageRef: this.#root(`${id}-message`, xml('bpmn:message', { name }, subscription)) });
    }
    if (error === undefined) return undefined;
    const errorRef = error.code && this.#root(`${id}-error`, xml('bpmn:error', { name: error.code, errorCode: error.code }));
    return xml('bpmn:errorEventDefinition', { errorRef: errorRef || undefined });
  }

  #root(wantedId: string, root: Xml): string | undefined {
    const key = xmlText(root);
    if (!this.roots.has(key)) this.roots.set(key, { ...root, attributes: { id: this.freeId(wantedId), ...root.attributes } });
    return this.roots.get(key)?.attributes['id'];
  }
}

/** The content of a process or sub-process. */
class Scope {
  readonly #file: Definitions;
  readonly #isProcess: boolean;
  readonly #elements: { readonly element: Element; readonly content: readonly Xml[] }[] = [];
  readonly #flows: Xml[] = [];
  readonly #associations: Xml[] = [];
  /** The default flow of each gateway that has one. */
  readonly #defaults = new Map<string, string>();
  /** What is around the step that is being written, the outermost first: loops, kinds of boundary events, tags of gateways. */
  readonly #around: string[] = [];

  constructor(file: Definitions, isProcess = false) {
    this.#file = file;
    this.#isProcess = isProcess;
  }

  write(start: Element, steps: readonly Step[], endId: string): Xml[] {
    const first = steps.findIndex(({ trigger }) => trigger === undefined);
    const handlers = first < 0 ? steps : steps.slice(0, first);
    this.#close(this.#sequence(this.#add(start, []), steps.slice(handlers.length)), endId);
    refuseRivals(handlers.flatMap(({ trigger }) => trigger?.event ?? []));
    for (const handler of handlers) this.#activity(handler, []);
    const elements = this.#elements.map(({ element, content }) => {
      const { tag, id, name, attributes, extensions, detail } = element;
      return xml(
        `bpmn:${tag}`,
        { id, name: name || undefined, default: this.#defaults.get(id), ...attributes },
        extensions && xml('bpmn:extensionElements', {}, ...extensions),
        detail ?? this.#file.eventDefinition(element),
        ...content,
      );
    });
    return [...elements, ...this.#flows, ...this.#associations];
  }

  /** Returns the tail behind the steps; undefined when all their paths have ended. */
  #sequence(first: Tail, steps: readonly Step[]): Tail | undefined {
    let tail: Tail | undefined = first;
    for (const step of steps) {
      if (tail === undefined) throw new RangeError(`Expected a path to '${step.element.id}', but all paths before it have ended`);
      if (step.trigger)
        throw new RangeError(
          `Expected the event sub-process '${step.element.id}' before the first step of a process, subProcess or forEach, because it is active during that whole block. To cover only some steps, put it and them into a subProcess`,
        );
      if (step.paths) tail = this.#split(tail, step.element, step.paths);
      else if (step.loop) tail = this.#loop(tail, step.element, step.loop);
      else tail = this.#single(tail, step);
    }
    return tail;
  }

  #single(before: Tail, step: Step): Tail | undefined {
    const { element, boundaries = [], undo } = step;
    const { id } = element;
    const tails: (Tail | undefined)[] = [this.#activity(step, [before])];
    if (element.tag === 'endEvent') return undefined;
    refuseRivals(boundaries.map(({ event }) => event).filter(({ signal }) => signal));
    for (const { event, isInterrupting, steps } of boundaries) {
      const attributes = { attachedToRef: id, cancelActivity: isInterrupting ? undefined : 'false' };
      const first = this.#add({ ...event, attributes }, []);
      if (isInterrupting) tails.push(this.#branch('interrupting', first, steps));
      else {
        const repeats = (event.message ?? event.signal) !== undefined || this.#around.includes('loop');
        const own = repeats ? this.#separate(event.id, steps) : steps;
        this.#close(this.#inside('nonInterrupting', first, own), `${event.id}-end`);
      }
    }
    if (undo) this.#compensation(id, undo);
    return this.#join('exclusiveGateway', id, tails);
  }

  /** Adds an element with its content. */
  #activity({ element, body, called, trigger }: Step, before: readonly Tail[]): Tail {
    if (called) this.#file.called.add(called);
    if (body === undefined) return this.#add(element, before);
    const start = this.#unnamed('startEvent', `${element.id}-start`);
    const content = new Scope(this.#file).write({ ...trigger?.event, ...start }, body, `${element.id}-end`);
    // Two extensions override Zeebe's rules. Without `keepCompensation`, the completed steps of a cancelled sub-process cannot be
    // compensated. Without `propagateErrors`, enclosing sub-processes cannot catch the errors of an interrupting event sub-process.
    const keeps = !trigger && !element.detail && handlersOf(body).length > 0;
    const passes = trigger?.isInterrupting === true && !this.#isProcess;
    const extensions = keeps || passes ? [xml(keeps ? 'millrace:keepCompensation' : 'millrace:propagateErrors')] : undefined;
    return this.#add({ ...element, ...(extensions && { extensions }) }, before, content);
  }

  /** BPMN's handler is one activity without boundary events, so anything else goes into a sub-process. */
  #compensation(attachedToRef: string, { event, steps }: NonNullable<Step['undo']>): void {
    const [only] = steps;
    const isOneTask = steps.length === 1 && only !== undefined && /Task|callActivity/.test(only.element.tag) && !only.boundaries;
    const handler = isOneTask ? only : { element: this.#unnamed('subProcess', `${event.id}-handler`), body: steps };
    const { from: sourceRef } = this.#add({ ...event, attributes: { attachedToRef } }, []);
    const { from: targetRef } = this.#activity(
      { ...handler, element: { ...handler.element, attributes: { isForCompensation: 'true' } } },
      [],
    );
    const id = this.#file.freeId(`${sourceRef}-to-${targetRef}`);
    this.#associations.push(xml('bpmn:association', { id, associationDirection: 'One', sourceRef, targetRef }));
  }

  #split(before: Tail, gateway: Element, paths: readonly Path[]): Tail | undefined {
    const { from } = this.#add(gateway, [before]);
    if (gateway.tag === 'eventBasedGateway')
      refuseRivals(paths.flatMap(({ steps: [first] }) => (first?.element.signal ? first.element : [])));
    // The layout draws a gateway's first outgoing flow in the main row. If only the default path continues, put it first. That does not
    // change the order in which conditions are tried.
    const goesOn = ({ isDefault, steps }: Path) => isDefault === true && steps.at(-1)?.element.tag !== 'endEvent';
    const isOnlyWayOn = paths.every((path) => path.isDefault || path.steps.at(-1)?.element.tag === 'endEvent');
    const ordered = isOnlyWayOn ? paths.toSorted((a, b) => Number(goesOn(b)) - Number(goesOn(a))) : paths;
    // A flow is written only when its target is known, so reserve its position now: conditions are tried in the order of the file.
    const tails = ordered.map(({ steps, ...path }) => this.#branch(gateway.tag, this.#placed({ ...path, from }), steps));
    // A standard inclusive join waits for every token that could still reach it. That includes the activity of an enclosing
    // non-interrupting boundary event, and a parallel path that can come round a loop. `joinBranches` limits it to its own split.
    const isAtRisk = gateway.tag === 'inclusiveGateway' && /nonInterrupting|loop.*(parallel|inclusive)/.test(this.#around.join());
    const extensions = isAtRisk ? [xml('millrace:joinBranches', { split: gateway.id })] : undefined;
    return this.#join(gateway.tag === 'eventBasedGateway' ? 'exclusiveGateway' : gateway.tag, gateway.id, tails, extensions);
  }

  /**
   * Writes one branch. No join waits for a branch that ends, so the next round of a loop can start it again while it still runs. Such a
   * branch may get its own sub-process, which keeps the tokens of the rounds apart.
   */
  #branch(kind: string, first: Tail, steps: readonly Step[]): Tail | undefined {
    const overlaps = !isConnected(steps) && /loop.*(inclusive|parallelGateway$)/.test([...this.#around, kind].join());
    // The event must stay directly behind its gateway.
    const [before, rest] = kind === 'eventBasedGateway' ? [steps.slice(0, 1), steps.slice(1)] : [[], steps];
    const tail = this.#inside(kind, first, overlaps ? [...before, ...this.#separate(first.from, rest)] : steps);
    if (!overlaps) return tail;
    this.#close(tail, `${first.from}-end`);
    return undefined;
  }

  #separate(ownerId: string, steps: readonly Step[]): readonly Step[] {
    return separateRuns(ownerId, steps, (tag, wanted) => this.#unnamed(tag, wanted));
  }

  #inside(kind: string, first: Tail, steps: readonly Step[]): Tail | undefined {
    this.#around.push(kind);
    const tail = this.#sequence(first, steps);
    this.#around.pop();
    return tail;
  }

  #loop(before: Tail, gateway: Element, { until, steps }: NonNullable<Step['loop']>): Tail {
    const again = this.#add(this.#unnamed('exclusiveGateway', `${gateway.id}-again`), [before]);
    const tail = this.#inside('loop', again, steps);
    if (tail === undefined || steps.length === 0)
      throw new RangeError(`Expected the loop '${gateway.id}' to have steps that lead to its condition, but it has none`);
    const { from } = this.#add(gateway, [tail]);
    this.#connect({ from, isDefault: true }, again.from);
    return { from, condition: until, name: until.slice(1).trim() };
  }

  #join(tag: string, id: string, all: readonly (Tail | undefined)[], extensions?: readonly Xml[]): Tail | undefined {
    const tails = all.filter((tail) => tail !== undefined);
    return tails.length < 2 ? tails[0] : this.#add({ ...this.#unnamed(tag, `${id}-join`), ...(extensions && { extensions }) }, tails);
  }

  #close(tail: Tail | undefined, id: string): void {
    if (tail !== undefined) this.#add(this.#unnamed('endEvent', id), [tail]);
  }

  #unnamed(tag: string, id: string): Element {
    return { tag, id: this.#file.freeId(id), name: '' };
  }

  #add(element: Element, before: readonly Tail[], content: readonly Xml[] = []): Tail {
    this.#elements.push({ element, content });
    for (const tail of before) this.#connect(tail, element.id);
    return { from: element.id };
  }

  #placed(tail: Tail): Tail {
    return { ...tail, place: this.#flows.push(xml('bpmn:sequenceFlow')) - 1 };
  }

  #connect({ from, condition, isDefault, name, place = this.#flows.length }: Tail, to: string): void {
    const id = this.#file.freeId(`${from}-to-${to}`);
    if (isDefault) this.#defaults.set(from, id);
    const expression = condition && xml('bpmn:conditionExpression', { 'xsi:type': 'bpmn:tFormalExpression' }, condition);
    this.#flows[place] = xml('bpmn:sequenceFlow', { id, name: name || undefined, sourceRef: from, targetRef: to }, expression);
  }
}
