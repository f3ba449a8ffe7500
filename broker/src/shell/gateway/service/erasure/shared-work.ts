/**
 * For an erasure: decides which of the matching instances also serve, or may yet serve, other customers, and so must stay. The customer is
 * identified by a variable and its value (the *subject*). A *family* is a root instance with all that it has called. It is the customer's
 * alone if nothing in it names another customer, and if it either belongs to the customer as a whole or has ended. A *sealed* value is
 * encrypted, and names its customer's id in plain text.
 */
import { isJobDefinition } from '../../../../core/protocol/job-definition.ts';
import type { Item } from '../../../downstream/read-model/collections.ts';
import { type JsonId, PATH_DIGITS } from '../../../downstream/read-model/json-ids.ts';
import { loggingOthers } from './find-mentions.ts';
import { sealedFor } from './find-sealed.ts';
import { type HistorySearch, isRunning, keysOf, ofInstances } from './history-search.ts';
import { formerValue, idsOf, isAlike, isSpecific, listPaths, namesOthers, type Subject, variableNames } from './subject.ts';

type Instance = Item<'processInstances'>;

/** Takes whole families, and returns at least one member of each shared one. */
export async function sharedAmong(history: HistorySearch, subject: Subject, instances: readonly Instance[]): Promise<readonly Instance[]> {
  const keys = keysOf(instances);
  const { shared, formerOwners } = await judgeFormerValues(history, subject, keys);
  // A root that has the value in its own scope belongs to the customer. Any other family has only handled the customer in passing.
  const owners = new Set([...formerOwners, ...keysOf(instances.filter(({ businessId }) => businessId === subject.text))]);
  const jobs = new Set(keysOf(instances.filter((one) => isJobDefinition({ versionTag: one.processDefinitionVersionTag }))));
  const listing = new Set<string>();
  const sealing = { own: new Set<string>(), others: new Set<string>() };
  const noteSeals = (ids: readonly JsonId[], key: string): void => {
    for (const id of sealedFor(ids)) sealing[id === subject.text ? 'own' : 'others'].add(key);
  };
  await history.each('variables', ofInstances(keys, {}), ({ name, value, scopeKey, processInstanceKey }) => {
    const ids = idsOf(value, name);
    if (namesOthers(subject, ids)) shared.add(processInstanceKey);
    noteSeals(ids, processInstanceKey);
    const lists = new Set(listPaths(subject, ids));
    if (lists.size > 0) listing.add(processInstanceKey);
    const single = ids.filter(({ path, text }) => text === subject.text && !lists.has(path));
    // In a deployed process the value counts under any name, because mappings rename values. In an enqueued job the name must be similar.
    if (single.some(({ path }) => !jobs.has(processInstanceKey) || isAlike(subject, path))) owners.add(scopeKey);
  });
  const passing = instances.filter(({ rootProcessInstanceKey }) => !owners.has(rootProcessInstanceKey));
  for (const key of keysOf(passing.filter((one) => isRunning(one) || listing.has(one.processInstanceKey)))) shared.add(key);
  const passingKeys = new Set(keysOf(passing));
  await history.eachStep(ofInstances(keys, {}), '*', (json, key) => {
    const ids = idsOf(json);
    noteSeals(ids, key);
    // In the customer's own work, another value under a similar name is more likely another system's id for the same customer.
    const hasOthers = passingKeys.has(key)
      ? listPaths(subject, ids).length > 0 || ids.some(({ path, text }) => text !== subject.text && isAlike(subject, path))
      : isSpecific(subject) && namesOthers(subject, ids);
    if (hasOthers) shared.add(key);
  });
  for (const key of await loggingOthers(history, subject, [...passingKeys])) shared.add(key);
  // Values sealed for other ids mean other customers only if the family also has one sealed for this id. Otherwise those ids may be of
  // another kind.
  const sealedRoots = new Set(instances.flatMap((one) => (sealing.own.has(one.processInstanceKey) ? one.rootProcessInstanceKey : [])));
  for (const { processInstanceKey: key, rootProcessInstanceKey } of instances)
    if (sealing.others.has(key) && sealedRoots.has(rootProcessInstanceKey)) shared.add(key);
  return instances.filter(({ processInstanceKey }) => shared.has(processInstanceKey));
}

/** `shared`: the instances that have had another value at the path. `formerOwners`: the scopes that have had the subject's. */
async function judgeFormerValues(
  history: HistorySearch,
  subject: Subject,
  keys: readonly string[],
): Promise<{ readonly shared: Set<string>; readonly formerOwners: ReadonlySet<string> }> {
  const [shared, formerOwners] = [new Set<string>(), new Set<string>()];
  for (const name of variableNames(subject)) {
    const own = formerValue(subject, name);
    const path = own.slice(0, PATH_DIGITS);
    // The history keeps overwritten values as fingerprints (path, then value) separated by spaces. They can only be filtered, not read.
    const having = (pattern: string): Promise<readonly Item<'variables'>[]> =>
      history.all('variables', ofInstances(keys, { name, $or: [pattern, `* ${pattern}`].map(($like) => ({ formerValues: { $like } })) }));
    const overwritten = await having(`${path}*`);
    if (overwritten.length === 0) continue;
    const scopes = new Set((await having(`${own}*`)).map(({ scopeKey }) => scopeKey));
    for (const scope of scopes) formerOwners.add(scope);
    const withOthers = [...overwritten.filter(({ scopeKey }) => !scopes.has(scopeKey)), ...(await having(`${path}* ${path}*`))];
    for (const key of keysOf(withOthers)) shared.add(key);
  }
  return { shared, formerOwners };
}
