/** Compares how an SDK ends runs with old journals with how the step machine of the release that wrote them does. */
import { cpSync } from 'node:fs';
import { isDeepStrictEqual } from 'node:util';
import { programIn } from '../../../../tools/build/built-commit.mjs';
import { packFixture, unpackFixture } from '../../../releases/fixture.ts';
import { sdkIn } from '../../../releases/jobs/application.ts';
import { Stage } from '../steps/stage.ts';
import type { Begun } from './old-run.ts';
import { type End, fallAsleep, wake } from './phases.ts';

/** Sleeping runs, and how the release ends them. */
interface Recording {
  readonly begun: readonly Begun[];
  readonly ends: Readonly<Record<string, End>>;
}

/** A built checkout of 4080aca02, the last release that writes old journals, and the command of its worker. */
export interface OldBuild {
  readonly folder: string;
  readonly command: string;
}

export interface Comparison {
  readonly summary: string;
  readonly faults: readonly string[];
}

const fixtureOf = (language: string): URL => new URL(`../../../releases/fixtures/4080aca0-journals-${language}.json.br`, import.meta.url);

export async function recordFixture(language: string, old: OldBuild, seeds: readonly number[]): Promise<void> {
  const { folder, ...recording } = await record(old, seeds);
  packFixture(folder, recording, fixtureOf(language));
}

export async function compareWithFixture(language: string, command: string): Promise<Comparison> {
  let recording: Recording = { begun: [], ends: {} };
  const fill = (folder: string): void => void (recording = unpackFixture<Recording>(fixtureOf(language), folder));
  return onStage(await Stage.open({ fill }), async (stage) => judge(recording, await wake(stage, command, recording.begun)));
}

export async function compareWithBuild(old: OldBuild, command: string, seeds: readonly number[]): Promise<Comparison> {
  const { folder, ...recording } = await record(old, seeds);
  const copy = await Stage.open({ fill: (to) => cpSync(folder, to, { recursive: true }) });
  return onStage(copy, async (stage) => judge(recording, await wake(stage, command, recording.begun)));
}

/** `folder` has the data and the keys while the runs sleep. The release ends them in a copy. */
async function record(old: OldBuild, seeds: readonly number[]): Promise<Recording & { readonly folder: string }> {
  const program = programIn(old.folder);
  const first = await Stage.open({ program });
  const begun = await onStage(first, (stage) => fallAsleep(stage, sdkIn(old.folder), old.command, seeds));
  const copy = await Stage.open({ program, fill: (to) => cpSync(first.folder, to, { recursive: true }) });
  return { folder: first.folder, begun, ends: await onStage(copy, (stage) => wake(stage, old.command, begun)) };
}

async function onStage<T>(stage: Stage, play: (stage: Stage) => Promise<T>): Promise<T> {
  try {
    return await play(stage);
  } finally {
    await stage.close();
  }
}

function judge({ begun, ends: expectedEnds }: Recording, ends: Recording['ends']): Comparison {
  const counts = { same: 0, 'the same after the edit that its error names': 0, 'stopped at a checkpoint between steps': 0 };
  const faults: string[] = [];
  for (const { id, program, effects } of begun) {
    const [expected, end] = [expectedEnds[id] as End, ends[id] as End];
    const hasStopped = end.standing === 'incident' || end.standing === 'handed back';
    if (!hasStopped && isDeepStrictEqual(essenceOf(end), essenceOf(expected)))
      counts[end.wasEdited ? 'the same after the edit that its error names' : 'same'] += 1;
    else if (hasStopped && program.hasCheckpoints && /checkpoint/i.test(end.error) && isPartOf(end.effects, expected.effects))
      counts['stopped at a checkpoint between steps'] += 1;
    else {
      const show = (one: End): string => JSON.stringify({ ...one, effects: one.effects.slice(effects.length) });
      faults.push(
        `${id}\nrelease: ${show(expected)}\nthis SDK: ${show(end)}\nbefore: ${JSON.stringify(effects)}\n${JSON.stringify(program)}`,
      );
    }
  }
  const parts = Object.entries(counts).map(([what, count]) => `${count} ${what}`);
  return { summary: `${begun.length} old journals: ${parts.join(', ')}`, faults };
}

/** Parallel steps and children have no order, but undos do. */
function essenceOf({ standing, result, effects }: End): object {
  return { standing, result, effects: effects.toSorted(), undos: effects.filter((effect) => effect.includes(' undone ')) };
}

function isPartOf(effects: readonly string[], all: readonly string[]): boolean {
  const timesIn = (list: readonly string[], effect: string): number => list.filter((one) => one === effect).length;
  return effects.every((effect) => timesIn(effects, effect) <= timesIn(all, effect));
}
