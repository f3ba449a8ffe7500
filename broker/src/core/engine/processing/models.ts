/**
 * The executable models of deployed processes and decisions. They are built when they are first
 * needed and kept until the definition is deleted, or until they are too many.
 */
import type { DecisionGraph } from '../../dmn/decision-model.ts';
import { readStoredDmn } from '../../dmn/read-dmn.ts';
import { readStoredBpmn } from '../../model/bpmn-model.ts';
import type { ExecutableElement, ExecutableProcess } from '../../model/executable.ts';
import { decodeStoredXml } from '../../model/xml/xml-encoding.ts';
import type { Value } from '../../protocol/value-types.ts';
import type { State } from '../state/state.ts';
import { modelBytes } from './model-bytes.ts';

/** The end of the id of an inner instance, which has the model of its ad-hoc sub-process. */
const INNER_INSTANCE = /#innerInstance$/;

interface Kept<M> {
  readonly model: M;
  readonly bytes: number;
  /** The number of its last use. */
  used: number;
}

const NOTHING_READ = { name: '', processes: [], bytes: 0 };

export class Models {
  readonly #state: State;
  readonly #processes = new Map<number, Kept<ExecutableProcess>>();
  readonly #decisions = new Map<number, Kept<DecisionGraph>>();
  #uses = 0;
  /** Whether a model was built since the last {@link trim}. */
  #hasGrown = false;
  /**
   * The resource that was read last. The processes of one file are often needed one after another,
   * and each row holds the whole file.
   */
  #lastRead: { readonly name: string; readonly processes: readonly ExecutableProcess[]; readonly bytes: number } = NOTHING_READ;
  /** A step asks for the same process many times. */
  #lastUsed: { readonly key: number; readonly process: ExecutableProcess } | undefined;

  constructor(state: State) {
    this.#state = state;
    state.definitions.table.watch((key, _before, after) => {
      if (after !== undefined) return;
      this.#processes.delete(key);
      this.#lastUsed = undefined;
    });
    state.decisions.requirements.watch((key, _before, after) => {
      if (after === undefined) this.#decisions.delete(key);
    });
  }

  /** The model of a process definition. Throws if there is none, which is a fault of the engine. */
  process(processDefinitionKey: number): ExecutableProcess {
    if (this.#lastUsed?.key !== processDefinitionKey)
      this.#lastUsed = {
        key: processDefinitionKey,
        process: this.#use(this.#processes.get(processDefinitionKey)) ?? this.#build(processDefinitionKey),
      };
    return this.#lastUsed.process;
  }

  /**
   * Drops the least recently used models beyond a limit; the newest always stays. Call it between steps, because a step
   * compares elements by their identity.
   */
  trim(bytesMax: () => number): void {
    if (!this.#hasGrown) return;
    this.#hasGrown = false;
    const all = [...this.#processes, ...this.#decisions];
    let excess = all.reduce((sum, [, { bytes }]) => sum + bytes, -bytesMax());
    if (excess <= 0) return;
    this.#lastUsed = undefined;
    for (const [key, { bytes }] of all.sort(([, one], [, other]) => one.used - other.used).slice(0, -1)) {
      if (!this.#processes.delete(key)) this.#decisions.delete(key);
      excess -= bytes;
      if (excess <= 0) return;
    }
  }

  #use<M>(kept: Kept<M> | undefined): M | undefined {
    if (kept !== undefined) kept.used = ++this.#uses;
    return kept?.model;
  }

  #keep<M>(model: M, bytes: number): Kept<M> {
    this.#hasGrown = true;
    return { model, bytes, used: ++this.#uses };
  }

  #build(processDefinitionKey: number): ExecutableProcess {
    const row = this.#state.definitions.get(processDefinitionKey);
    if (row === undefined) throw new Error(`Expected process definition ${processDefinitionKey} to exist, but it does not`);
    const process = this.#read(row.value).find((candidate) => candidate.id === row.value.bpmnProcessId);
    if (process === undefined)
      throw new Error(`Expected the resource of process ${row.value.bpmnProcessId} to read as at its deployment, but it does not`);
    this.#processes.set(processDefinitionKey, this.#keep(process, this.#lastRead.bytes / this.#lastRead.processes.length));
    return process;
  }

  /** The processes of a resource; none if it cannot be read. */
  #read({ resourceName, checksum, resource }: Value<'PROCESS'>): readonly ExecutableProcess[] {
    const name = `${checksum} ${resourceName}`;
    if (this.#lastRead.name !== name) {
      const xml = decodeStoredXml(resource);
      this.#lastRead = { name, processes: readStoredBpmn(xml), bytes: modelBytes(xml) };
    }
    return this.#lastRead.processes;
  }

  /**
   * The model of decision requirements. Throws if there are none, which is a fault of the engine.
   */
  decisions(decisionRequirementsKey: number): DecisionGraph {
    const known = this.#use(this.#decisions.get(decisionRequirementsKey));
    if (known !== undefined) return known;
    const row = this.#state.decisions.requirements.get(decisionRequirementsKey);
    if (row === undefined) throw new Error(`Expected decision requirements ${decisionRequirementsKey} to exist, but they do not`);
    const xml = decodeStoredXml(row.value.resource);
    const graph = readStoredDmn(xml);
    if (graph === undefined)
      throw new Error(`Expected the resource of ${row.value.decisionRequirementsId} to read as at its deployment, but it does not`);
    this.#decisions.set(decisionRequirementsKey, this.#keep(graph, modelBytes(xml)));
    return graph;
  }

  /**
   * An element of a process definition. Throws if there is none, which is a fault of the engine.
   */
  element(processDefinitionKey: number, elementId: string): ExecutableElement {
    const { elements } = this.process(processDefinitionKey);
    const element = elements.get(elementId) ?? elements.get(elementId.replace(INNER_INSTANCE, ''));
    if (element === undefined)
      throw new Error(`Expected element ${elementId} in process definition ${processDefinitionKey}, but there is none`);
    return element;
  }
}
