/** Makes `sweep` and `erase` as careless as an earlier release was, to show that the random stories notice it. */
import type { ReferencedObjects } from '@millrace/client';
import { sweep } from '@millrace/codec';
import { runCommand } from '../../../broker/src/cli/run-command.ts';
import type { Tools } from './story.ts';

export const REAL: Tools = { sweep, erase: (options, connection) => runCommand({ name: 'erase', options }, connection) };

const BLIND: ReferencedObjects = { has: () => false, had: () => false, recordedMs: Number.POSITIVE_INFINITY, clusterIdentities: [] };

function sweeping(change: (answer: Promise<ReferencedObjects>) => Promise<ReferencedObjects>): Tools {
  return {
    ...REAL,
    sweep: (client, store, options) =>
      sweep(
        { ...client, referencedObjects: (within) => change(client.referencedObjects(within)) },
        { ...store, clusterMarks: undefined },
        options,
      ),
  };
}

function erasing(more: object, fetch = globalThis.fetch): Tools {
  return { ...REAL, erase: (options, connection) => REAL.erase({ ...options, ...more }, { ...connection, fetch }) };
}

const withoutMentions: typeof fetch = async (url, request) => {
  const response = await fetch(url, request);
  const text = (await response.text()).replace(/,?"instances that have the value in a step[^"]*"/, '');
  return new Response(text, { status: response.status, headers: response.headers });
};

/** Each with a seed that finds it, and what it must lead to. */
export const PLANTED_BUGS: readonly (readonly [string, number, Tools, RegExp])[] = [
  ['sweep reads only the history', 1, sweeping(async (real) => ({ ...(await real), has: () => false })), /end right: .*is missing/],
  ['sweep counts from the write', 1, sweeping(async (real) => ({ ...(await real), had: () => false })), /after the restore: .*is missing/],
  ['sweep trusts a narrow caller', 563, sweeping((real) => real.catch(() => BLIND)), /end right: .*is missing/],
  [
    'sweep trusts another cluster',
    111,
    { ...REAL, sweep: (client, store, options) => sweep(client, { ...store, clusterMarks: undefined }, { ...options, adopt: true }) },
    /end right: .*is missing/,
  ],
  [
    'erase deletes keys by the bare value',
    288,
    { ...REAL, erase: (options, connection) => REAL.erase({ ...options, forceKeys: options['keys'] !== undefined }, connection) },
    /end right: .*were deleted/,
  ],
  ['erase removes shared work', 48, erasing({ includeShared: true }), /does not end right: /],
  ['erase does not search steps', 64, erasing({ includeMentions: false }, withoutMentions), /the history has bytes/],
];
