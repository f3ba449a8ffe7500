/** Finds in the history what an erasure removes. */
import { isProblem } from '../../../../core/protocol/problem.ts';
import { BATCH_ITEMS_MAX } from '../../../../core/protocol/values/batch-operation.ts';
import type { CollectionName, Item } from '../../../downstream/read-model/collections.ts';
import type { Filter, QuestionOptions, QuestionProblem, ReadModel } from '../../../downstream/read-model/questions.ts';
import { allItems } from '../../../downstream/read-model/whole-searches.ts';
import { inPieces } from '../batch-operations/items.ts';
import { hasSubject, type Subject } from './subject.ts';

type Instance = Item<'processInstances'>;
type Message = Item<'messages'>;

/** What somebody wants erased. */
export interface Wanted {
  readonly subject: Subject;
  /** Undefined: any tenant that the caller may change. */
  readonly tenantId: string | undefined;
  /** Also the instances whose business id is the value, and the messages whose correlation key is. */
  readonly includesIds: boolean;
  /** Also the families in which the variable has other values, too. */
  readonly includesShared: boolean;
}

export interface Matches {
  /** Whole families: the instances that call each other, at all places that they have moved to. */
  readonly instances: readonly Instance[];
  readonly messages: readonly Message[];
  /** Entries of the audit trail whose refusal quotes the value, or is about one of the instances. */
  readonly actionKeys: readonly string[];
  /** The root instances of the families that stay, because they have the data of others, too. */
  readonly sharedKeys: readonly string[];
  /** Instances and messages that stay, although their business id or correlation key is the value. */
  readonly sameIdCount: number;
}

/** Ends a search that the history has not answered. */
class Unanswered extends Error {
  readonly problem: QuestionProblem;

  constructor(problem: QuestionProblem) {
    super(problem.problem);
    this.problem = problem;
  }
}

export async function findMatches(readModel: ReadModel, wanted: Wanted, options: QuestionOptions): Promise<Matches | QuestionProblem> {
  try {
    return await new Finder(readModel, wanted, options).find();
  } catch (error) {
    if (error instanceof Unanswered) return error.problem;
    throw error;
  }
}

class Finder {
  readonly #readModel: ReadModel;
  readonly #wanted: Wanted;
  readonly #options: QuestionOptions;
  readonly #ofTenant: { readonly tenantId?: string };

  constructor(readModel: ReadModel, wanted: Wanted, options: QuestionOptions) {
    this.#readModel = readModel;
    this.#wanted = wanted;
    this.#options = options;
    this.#ofTenant = wanted.tenantId === undefined ? {} : { tenantId: wanted.tenantId };
  }

  async find(): Promise<Matches> {
    const { subject, includesIds, includesShared } = this.#wanted;
    const { name, text, values } = subject;
    // One value in each question, because only that uses the index.
    const byVariable = await this.#all(
      'processInstances',
      values.map((value) => ({ ...this.#ofTenant, variables: [{ name, value }] })),
    );
    const byId = await this.#all('processInstances', [{ ...this.#ofTenant, businessId: text }]);
    const all = await this.#families([...byVariable, ...(includesIds ? byId : [])]);
    const shared = includesShared ? [] : await this.#families(await this.#withOtherValues(all));
    const sharedKeys = new Set(keysOf(shared));
    const instances = all.filter(({ processInstanceKey }) => !sharedKeys.has(processInstanceKey));
    const keys = keysOf(instances);
    const sameKey = await this.#all('messages', [{ ...this.#ofTenant, correlationKey: text }]);
    const found = [...(await this.#messagesWithValue()), ...(await this.#deliveredOnlyTo(keys)), ...(includesIds ? sameKey : [])];
    const messages = new Map(found.map((message) => [message.messageKey, message]));
    const known = new Set(keysOf(all));
    return {
      instances,
      messages: [...messages.values()],
      actionKeys: await this.#refusals(keys),
      sharedKeys: keysOf(shared.filter((one) => one.parentProcessInstanceKey === null && !one.movedToKey)),
      sameIdCount: keysOf(byId).filter((key) => !known.has(key)).length + sameKey.filter((one) => !messages.has(one.messageKey)).length,
    };
  }

  /** Adds the callers and the called instances, and the histories before and after moves. */
  async #families(members: readonly Instance[]): Promise<readonly Instance[]> {
    const found = new Map<string, Instance>();
    const roots = new Set<string>();
    for (let next = members; next.length > 0; ) {
      const fresh = [...new Set(next.map(({ rootProcessInstanceKey }) => rootProcessInstanceKey))].filter((key) => !roots.has(key));
      for (const key of fresh) roots.add(key);
      const added = await this.#instances(fresh, ($in) => ({ rootProcessInstanceKey: { $in } }));
      for (const one of added) found.set(one.processInstanceKey, one);
      if (found.size > BATCH_ITEMS_MAX) throw tooMany('instances');
      const moved = added.flatMap(({ movedToKey, movedFromKey }) => [movedToKey ?? [], movedFromKey ?? []].flat());
      next = await this.#instances(
        moved.filter((key) => !found.has(key)),
        ($in) => ({ processInstanceKey: { $in } }),
      );
    }
    return [...found.values()];
  }

  /** Such as the other calls of a process that runs over all customers. */
  #withOtherValues(instances: readonly Instance[]): Promise<readonly Instance[]> {
    const { name, values } = this.#wanted.subject;
    const variables = [{ name, value: { $notIn: [...values, 'null', '""'] } }];
    return this.#instances(keysOf(instances), ($in) => ({ processInstanceKey: { $in }, variables }));
  }

  #messagesWithValue(): Promise<readonly Message[]> {
    const { subject } = this.#wanted;
    const $like = `*${literal(JSON.stringify(subject.name))}*${literal(JSON.stringify(subject.text).slice(1, -1))}*`;
    return this.#all('messages', [{ ...this.#ofTenant, variables: { $like } }], ({ variables }) => hasSubject(variables, subject) === true);
  }

  /** A message belongs to the instances that it has reached, unless it names another subject. */
  async #deliveredOnlyTo(instanceKeys: readonly string[]): Promise<readonly Message[]> {
    const ofInstances = inPieces(instanceKeys).map(($in) => ({ processInstanceKey: { $in } }));
    const byKeys = (keys: Iterable<string>) => inPieces([...keys]).map(($in) => ({ messageKey: { $in } }));
    const delivered = new Set((await this.#all('correlatedMessageSubscriptions', ofInstances)).map(({ messageKey }) => messageKey));
    const own = new Set(instanceKeys);
    const toOthers = await this.#all('correlatedMessageSubscriptions', byKeys(delivered), (one) => !own.has(one.processInstanceKey));
    for (const { messageKey } of toOthers) delivered.delete(messageKey);
    return await this.#all('messages', byKeys(delivered), ({ variables }) => hasSubject(variables, this.#wanted.subject) !== false);
  }

  async #refusals(instanceKeys: readonly string[]): Promise<readonly string[]> {
    const quoted = { refusal: { $like: `*'${literal(this.#wanted.subject.text)}'*` } };
    const ofInstances = inPieces(instanceKeys).map(($in) => ({ refusal: { $exists: true }, processInstanceKey: { $in } }));
    return [...new Set((await this.#all('actions', [quoted, ...ofInstances])).map(({ actionKey }) => actionKey))];
  }

  #instances(keys: readonly string[], filterOf: (keys: readonly string[]) => Filter<'processInstances'>): Promise<readonly Instance[]> {
    return this.#all('processInstances', inPieces(keys).map(filterOf));
  }

  async #all<C extends CollectionName>(
    collection: C,
    filters: readonly Filter<C>[],
    isWanted: (item: Item<C>) => boolean = () => true,
  ): Promise<readonly Item<C>[]> {
    let found: readonly Item<C>[] = [];
    for (const filter of filters) {
      const some = await allItems(this.#readModel, collection, { filter, fullValues: true, isWanted }, BATCH_ITEMS_MAX + 1, this.#options);
      if (isProblem<QuestionProblem>(some)) throw new Unanswered(some);
      found = found.concat(some);
      if (found.length > BATCH_ITEMS_MAX) throw tooMany(collection === 'processInstances' ? 'instances' : 'messages or refusals');
    }
    return found;
  }
}

function keysOf(instances: readonly Instance[]): readonly string[] {
  return instances.map(({ processInstanceKey }) => processInstanceKey);
}

/** Returns a text as a part of a `$like` pattern. */
function literal(text: string): string {
  return text.replace(/[*?\\]/g, '\\$&');
}

function tooMany(what: string): Unanswered {
  const problem = `the value leads to more than ${BATCH_ITEMS_MAX} ${what}: if it is one customer's, first delete some with a batch operation`;
  return new Unanswered({ kind: 'invalid', problem });
}
