/**
 * `millrace erase`: removes the data of one customer, who is identified by the value of a variable, and says what still has copies.
 *
 * The SDKs' payload codec can encrypt ("seal") values with a key for each customer. With `--keys`, the command also deletes that customer's
 * keys, which makes all copies unreadable. It first checks that the keys belong to this customer alone.
 */
import { userInfo } from 'node:os';
import type { Duration, Erasure, ErasureRequest } from '@millrace/client';
import type { ClientCommand, CommandCall } from './client-command.ts';
import { isConfirmed } from './confirmation.ts';
import { KeyCheck, type KeyVerdict } from './erase/key-check.ts';
import { type KeyFolder, openKeyFolder } from './erase/key-folder.ts';
import { UsageError } from './exit.ts';
import { isTerminal, print, printError, printResult, printTable } from './output.ts';
import { count } from './queries/text.ts';

/** Most keys and ids in one line. */
const NAMES_SHOWN = 10;

async function erase(call: CommandCall): Promise<boolean> {
  const { client, options, json } = call;
  const request = requestOf(call);
  const isDryRun = options.isSet('dryRun');
  const folder = options.text('keys');
  if (folder === undefined && options.isSet('forceKeys')) throw new UsageError('--force-keys needs --keys FOLDER');
  const keys = folder === undefined ? undefined : await openKeyFolder(folder);
  const verdict = keys && (await judgeKeys(call, keys, request));
  if (typeof verdict === 'object') {
    printError(`Refused to delete keys: ${verdict.problem}. Nothing was changed.`);
    printError(
      "Check the variable, the tenant and the folder, or erase without --keys. If the keys are this customer's alone, add --force-keys.",
    );
    if (isDryRun && !json) printMatches(await client.erase({ ...request, isDryRun }), 'Without --keys, would erase');
    return false;
  }
  if (!isDryRun && !json && !options.isSet('yes') && isTerminal() && process.stdin.isTTY) {
    printMatches(await client.erase({ ...request, isDryRun: true }), 'To erase');
    if (!(await isConfirmed(`Erase this${keys === undefined ? '' : ", and the customer's keys,"} for good?`, json))) {
      print('Nothing was changed.');
      return false;
    }
  }
  const erasure = await client.erase({ ...request, isDryRun });
  // Keys are deleted last, because only now has the broker accepted the caller and the value.
  const deletedKeys = isDryRun ? undefined : await (verdict === 'skip' ? 0 : keys?.delete(String(request.value)));
  if (json) printResult({ ...erasure, deletedKeys }, true);
  else {
    printReport(erasure, isDryRun, searchedText(request, client.tenantId));
    if (!isDryRun || keys === undefined) print(aboutKeys(deletedKeys));
    else print((await keys.stateOf(String(request.value))) === 'present' ? "Would delete the customer's keys." : aboutKeys(0));
  }
  return isDryRun || isComplete(erasure);
}

function isComplete(erasure: Erasure): boolean {
  // Nothing was erased, but near matches were left out: the caller probably meant those.
  const isMiss = isEmpty(erasure) && hasLeftOut(erasure);
  // The value occurs at other paths, and remaining instances are sealed for it. Either alone may be a coincidence, such as an order that
  // has the same number as the customer.
  const isElsewhere = erasure.otherPaths.length > 0 && (erasure.sealedInstanceKeys ?? []).length > 0;
  return !isMiss && !isElsewhere && erasure.uncovered.length === 0 && erasure.sharedInstanceKeys.length === 0;
}

function isEmpty({ instances, messages, schedules, evaluationCount }: Erasure): boolean {
  return instances.length + messages.length + schedules.length + evaluationCount === 0;
}

function hasLeftOut({ sharedInstanceKeys, sameIdCount, otherPaths, similarValuePaths = [] }: Erasure): boolean {
  return sharedInstanceKeys.length + sameIdCount + otherPaths.length + similarValuePaths.length > 0;
}

async function judgeKeys({ client, options }: CommandCall, keys: KeyFolder, request: ErasureRequest): Promise<KeyVerdict> {
  if (options.isSet('forceKeys')) return 'delete';
  return new KeyCheck(client, keys, request).judge(await client.erase({ ...request, isDryRun: true }));
}

function searchedText({ variable }: ErasureRequest, tenantId: string | undefined): string {
  const tenants = tenantId ? `the tenant ${tenantId}` : 'the tenants that you may change';
  return `Searched for ${variable} in the variables, messages, schedules, steps, logs and errors of ${tenants}.`;
}

function aboutKeys(deleted: number | undefined): string {
  if (deleted === undefined) return 'If a codec has sealed the values, --keys FOLDER makes them unreadable in all copies at once.';
  if (deleted === 0)
    return 'The folder has no key of this customer: it was deleted before, or nothing was sealed with this folder and value.';
  return `Deleted ${count(deleted, 'key')}: what was sealed for this customer cannot be read in any copy.`;
}

function requestOf({ options }: CommandCall): ErasureRequest {
  const [pair = '', ...more] = options.list('variable');
  if (more.length > 0) throw new UsageError('--variable is given more than once: erase one value at a time');
  const at = pair.indexOf('=');
  if (at < 1 || at === pair.length - 1) throw new UsageError('missing: --variable NAME=VALUE, such as customerId=17');
  return {
    variable: pair.slice(0, at),
    value: unquoted(pair.slice(at + 1)),
    includesIds: options.isSet('includeIds'),
    includesShared: options.isSet('includeShared'),
    includesMentions: options.isSet('includeMentions'),
    timeout: options.text('timeout') as Duration | undefined,
    actor: userInfo().username,
  };
}

/** Accepts a JSON string in double quotes, as `millrace instances` does. A number stays a string, so that it keeps all its digits. */
function unquoted(value: string): string {
  if (/^(true|false|null|undefined|\[.*\]|\{.*\})$/s.test(value))
    throw new UsageError('the value does not identify a customer: use a number or a text, in double quotes if it looks like JSON');
  try {
    return value.startsWith('"') ? (JSON.parse(value) as string) : value;
  } catch {
    return value;
  }
}

function printReport(erasure: Erasure, isDryRun: boolean, searched: string): void {
  const { uncovered, copies } = erasure;
  printMatches(erasure, isDryRun ? 'Would erase' : 'Erased');
  for (const sentence of uncovered) printError(`Not complete: ${sentence}`);
  if (isDryRun) print('Nothing was changed.');
  else if (uncovered.length > 0) printError('Repeat the command when that is resolved.');
  else printWhatIsGone(erasure);
  print(searched);
  const unsearched = ['other names', 'free text', 'the output of handlers', ...(erasure.unsearched ?? ['sealed and offloaded values'])];
  print(`Not searched: ${unsearched.join('; ')}.`);
  print(isDryRun ? 'These would keep copies:' : 'These still have copies:');
  printTable(['WHERE', 'UNTIL'], copyRows(copies), { isCompact: true });
}

function printWhatIsGone(erasure: Erasure): void {
  const noFile = erasure.copies.hasPostgres ? "No file of the history's tables" : "No file of any broker's history";
  if (!isEmpty(erasure)) print(`${noFile} has bytes of what was erased.`);
  if (hasLeftOut(erasure)) print('The history still has the value in what was left out.');
  else if (isEmpty(erasure)) {
    print('That does not prove that the customer has no data here: check the name, the value and the tenant.');
    print(`${noFile} has bytes of what earlier erasures removed.`);
  }
}

function printMatches(erasure: Erasure, verb: string): void {
  const { instances, messages, schedules, evaluationCount } = erasure;
  const cause = hasLeftOut(erasure) ? 'all that matches is left out' : 'no instance, message or schedule matches';
  if (isEmpty(erasure)) print(erasure.uncovered.length > 0 ? `${verb} nothing.` : `${verb} nothing: ${cause}.`);
  else {
    print(
      `${verb} ${count(instances.length, 'instance')}, ${count(messages.length, 'message')} and ${count(schedules.length, 'schedule')}:`,
    );
    const kinds = [
      ...instances.map(({ isRunning, processDefinitionId }) => `${isRunning ? 'running' : 'finished'} instance\n${processDefinitionId}`),
      ...messages.map(({ isBuffered, name }) => `${isBuffered ? 'buffered' : 'past'} message\n${name}`),
      ...schedules.map((id) => `schedule\n${id}`),
      ...Array.from({ length: evaluationCount }, () => 'evaluated decision\n-'),
    ];
    const counts = new Map<string, number>();
    for (const kind of kinds.sort()) counts.set(kind, (counts.get(kind) ?? 0) + 1);
    const rows = [...counts].map(([kind, number]) => [String(number), ...kind.split(/\n(.*)/s, 2)]);
    printTable(['COUNT', 'WHAT', 'NAME'], rows, { right: ['COUNT'], isCompact: true });
  }
  printLeftOut(erasure);
}

function printLeftOut({
  sharedInstanceKeys: shared,
  sameIdCount,
  otherPaths,
  similarValuePaths = [],
  sealedInstanceKeys: sealed = [],
}: Erasure): void {
  if (sealed.length > 0)
    printError(
      `Left out: ${count(sealed.length, 'instance')} with values that are sealed for this id: ${sealed.slice(0, NAMES_SHOWN).join(', ')}`,
    );
  if (shared.length > 0) {
    const keys = `${shared.slice(0, NAMES_SHOWN).join(', ')}${shared.length > NAMES_SHOWN ? ', ...' : ''}`;
    printError(
      `Left out: ${count(shared.length, 'root instance')} in whose calls or scopes the variable has or may get other values, too: ${keys}`,
    );
    printError('--include-shared erases them whole, with the data of the others.');
  }
  if (sameIdCount > 0)
    printError(
      `Left out: ${sameIdCount} with the value only as business id, correlation key or input of a decision. --include-ids erases them, too.`,
    );
  if (otherPaths.length > 0)
    printError(`Left out: others have the value at ${otherPaths.slice(0, NAMES_SHOWN).join(', ')}. Give such a path to --variable.`);
  if (similarValuePaths.length > 0)
    printError(`Left out: a value that differs only in case or white space is at ${similarValuePaths.slice(0, NAMES_SHOWN).join(', ')}.`);
}

function timeIn(ms: number): string {
  return `${new Date(Date.now() + ms).toISOString().slice(0, 16).replace('T', ' ')} UTC`;
}

function copyRows({ logKeptMs, hasPostgres, hasArchive, archiveKeptMs, exporters }: Erasure['copies']): readonly (readonly string[])[] {
  const archiveEnd =
    archiveKeptMs === null
      ? '--archive-keep-log and --archive-keep-bases have passed'
      : `about ${timeIn(archiveKeptMs)}, if the cluster runs all that time. A restore brings them back`;
  return [
    ...(hasPostgres ? [['PostgreSQL', 'the server overwrites its WAL and its statistics, and you delete its backups']] : []),
    ['log', `${timeIn(logKeptMs)} on each broker that runs, unless an exporter or the archive is behind`],
    ['state store', `${timeIn(logKeptMs)} on each broker that runs`],
    ...(hasArchive ? [['archive', archiveEnd]] : []),
    ...exporters.map((name) => [
      `exporter ${name}`,
      `you delete them at its target. If it is behind, 'millrace admin exporter ${name} drop' releases the log`,
    ]),
    ['outbox rows', 'a relay sends them, which brings the customer back, or you delete them; if you use the outbox'],
    ['offloaded values', "'millrace sweep' deletes their objects, if you use the codec"],
  ];
}

export const eraseCommand: ClientCommand = {
  name: 'erase',
  isBulk: true,
  description: "cancel and delete a customer's instances, messages and schedules, and remove their bytes from the history",
  options: [
    ['--variable <pair...>', 'name=value or a path such as customer.id=17, which identifies the customer; 17 and "17" match each other'],
    ['--dry-run', 'only show what matches'],
    ['--keys <folder>', "also delete the customer's keys from this key store of the codec; needs the package @millrace/codec"],
    ['--force-keys', "delete the keys without proof that they are this customer's alone"],
    ['--include-ids', 'also instances whose business id is the value, messages whose correlation key is, and decisions with such an input'],
    ['--include-shared', 'also instances, messages and schedules that serve other customers, too'],
    ['--include-mentions', 'also instances that have the value only in a step, a log line or an error'],
    ['--timeout <duration>', 'longest wait until all brokers have rewritten their history; default 10m'],
    ['--yes', 'do not ask at a terminal'],
  ],
  run: erase,
};
