/** Runs a cluster through one story of `stories.ts`, with the faults that a seed draws. */
import type { BrokersOutcome } from '../brokers/world.ts';
import { Broken, Site } from './site.ts';
import { type StoryName, stories } from './stories.ts';

export const STORY_NAMES = Object.keys(stories) as readonly StoryName[];

/** Seeds take the stories in turn, unless one is named. Equal seeds go the same way. */
export async function runSeed(seed: number, name = STORY_NAMES[seed % STORY_NAMES.length] ?? 'founding'): Promise<BrokersOutcome> {
  const { replicas, tell } = stories[name];
  const site = new Site(seed, replicas);
  const { messages, scheduler } = site.cluster;
  let [failure, hash] = ['', ''];
  try {
    await tell(site);
    hash = await site.check();
  } catch (error) {
    failure = error instanceof Broken ? error.message : `a broker crashes: ${error instanceof Error ? error.stack : String(error)}`;
  }
  return {
    seed,
    failure: failure || (messages.find((message) => message.includes('FAULT')) ?? ''),
    virtualMs: scheduler.elapsedMs(),
    commands: site.commands,
    acknowledged: site.confirmed.size,
    crashes: site.crashes,
    hash,
    story: [`${name} ${JSON.stringify(site.knobs)}`, ...messages],
  };
}
