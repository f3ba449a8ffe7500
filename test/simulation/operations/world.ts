/** Runs a cluster through one story of `stories.ts`, with the faults that a seed draws. */
import type { Outcome } from '../simulation.ts';
import { type Fixed, Site } from './site.ts';
import { type StoryName, stories } from './stories.ts';

export const STORY_NAMES = Object.keys(stories) as readonly StoryName[];

/** Seeds take the stories in turn, unless one is named. Equal seeds go the same way. */
export function runSeed(seed: number, name = STORY_NAMES[seed % STORY_NAMES.length] ?? 'founding', fixed: Fixed = {}): Promise<Outcome> {
  const { replicas, tell } = stories[name];
  const site = new Site(seed, replicas, fixed);
  return site.world.run({ name, ...site.knobs }, async () => {
    await tell(site);
    site.world.mark(`story.${name}`);
  });
}
