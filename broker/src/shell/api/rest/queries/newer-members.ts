/**
 * Members that answers have since version 8.10 of the API, and the read model does not keep with the
 * item. Clients of 8.10 fail when one is missing; older clients ignore them.
 */
import type { CollectionName, Item } from '../../../downstream/read-model/collections.ts';
import type { Schema } from '../shape.ts';
import type { Asker } from './ask.ts';

const TEXT_OR_NULL: Schema = { type: ['string', 'null'] };
const businessId = TEXT_OR_NULL;

/** The members of each collection, with their schemas. */
export const newerMembers: { readonly [C in CollectionName]?: Readonly<Record<string, Schema>> } = {
  jobs: { businessId },
  // Only Millrace has `isSuspended`. It is on the task, because callers who may only work on tasks cannot read the instance.
  userTasks: { businessId, isSuspended: { type: 'boolean' } },
  decisionInstances: { businessId },
  batchOperations: { errors: { type: 'array', items: { type: 'object' } } },
  batchOperationItems: { rootProcessInstanceKey: TEXT_OR_NULL },
  correlatedMessageSubscriptions: { businessId },
  messageSubscriptions: {
    businessId,
    processDefinitionName: TEXT_OR_NULL,
    processDefinitionVersion: { type: ['integer', 'null'] },
    messageSubscriptionType: { type: 'string', enum: ['PROCESS_EVENT', 'START_EVENT'] },
    inboundConnectorType: TEXT_OR_NULL,
    toolName: TEXT_OR_NULL,
    toolProperties: { type: 'object' },
  },
};

type Members = Readonly<Record<string, unknown>>;

/** Adds the members that are not null. Looks up the instances and definitions of all items at once. */
export async function withNewerMembers(collection: CollectionName, items: readonly object[], ask: Asker): Promise<readonly Members[]> {
  const members = newerMembers[collection];
  if (members === undefined || items.length === 0) return items as readonly Members[];
  // `errors` is always empty, because failures are recorded on the items of the operation.
  if (collection === 'batchOperations') return items.map((item) => ({ ...withKnownType(item, 'batchOperationType'), errors: [] }));
  if (collection === 'batchOperationItems') return items.map((item) => withKnownType(item, 'operationType'));
  const instances = 'businessId' in members ? await instancesOf(items, ask) : undefined;
  const withIds = (items as readonly Members[]).map((item) => {
    const instance = instances?.get(item['processInstanceKey']);
    return { ...item, businessId: instance?.businessId ?? item['businessId'], isSuspended: instance?.state === 'SUSPENDED' };
  });
  if (collection === 'decisionInstances') return withIds.map(withoutNullKeys);
  return collection === 'messageSubscriptions' ? await describeSubscriptions(withIds, ask) : withIds;
}

/** Camunda's clients fail on a type that they do not know, and a migration is the nearest to a move. */
function withKnownType(item: object, name: string): Members {
  const members = item as Members;
  return members[name] === 'MOVE_PROCESS_INSTANCE' ? { ...members, [name]: 'MIGRATE_PROCESS_INSTANCE' } : members;
}

/** Camunda's Java client fails on null here. -1 says that no process instance evaluated the decision. */
function withoutNullKeys(evaluated: Members): Members {
  const keys = ['processDefinitionKey', 'processInstanceKey', 'elementInstanceKey'];
  return { ...evaluated, ...Object.fromEntries(keys.map((name) => [name, evaluated[name] ?? '-1'])) };
}

async function instancesOf(items: readonly object[], ask: Asker): Promise<ReadonlyMap<unknown, Item<'processInstances'>>> {
  const keys = keysOf(items, 'processInstanceKey');
  if (keys.length === 0) return new Map();
  const found = await ask.search('processInstances', { filter: { processInstanceKey: { $in: keys } }, page: { limit: keys.length } });
  return new Map(found.items.map((instance) => [instance.processInstanceKey, instance]));
}

async function describeSubscriptions(items: readonly Members[], ask: Asker): Promise<readonly Members[]> {
  const keys = keysOf(items, 'processDefinitionKey');
  const filter = { processDefinitionKey: { $in: keys } };
  const found = keys.length === 0 ? [] : (await ask.search('processDefinitions', { filter, page: { limit: keys.length } })).items;
  const definitions = new Map<unknown, (typeof found)[number]>(found.map((definition) => [definition.processDefinitionKey, definition]));
  return items.map((item) => {
    const definition = definitions.get(item['processDefinitionKey']);
    return {
      ...item,
      processDefinitionName: definition?.name,
      processDefinitionVersion: definition?.version,
      messageSubscriptionType: item['processInstanceKey'] === null ? 'START_EVENT' : 'PROCESS_EVENT',
      toolProperties: {},
    };
  });
}

function keysOf(items: readonly object[], name: string): readonly string[] {
  return [...new Set(items.flatMap((item) => ((item as Members)[name] === null ? [] : [String((item as Members)[name])])))];
}
