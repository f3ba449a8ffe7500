/** The releases whose data every later build must open, and the files that are kept of them. */
import { readFileSync } from 'node:fs';

export interface Release {
  /** The full id. */
  readonly commit: string;
  /** The highest feature level that it supports; 0 if it has none. */
  readonly level: number;
}

export const RELEASES_FILE = new URL('releases.json', import.meta.url);
/** What the last release stores and sends; see `record-schema.ts`. */
export const SCHEMA_FILE = new URL('accepted-schema.json', import.meta.url);

/** The oldest first. */
export const releases: readonly Release[] = JSON.parse(readFileSync(RELEASES_FILE, 'utf8'));

/** The data folder that a release has written; see `fixture.ts`. */
export function fixtureFile({ commit }: Release): URL {
  return new URL(`fixtures/${commit.slice(0, 8)}.json.br`, import.meta.url);
}

/** Whether it has enqueued jobs, steps, schedules, the codec and the outbox. */
export function hasJobs({ level }: Release): boolean {
  return level >= 3;
}

/** What the packages of such a release have written; see `jobs/application.ts`. */
export function jobsFixtureFile({ commit }: Release): URL {
  return new URL(`fixtures/${commit.slice(0, 8)}-jobs.json.br`, import.meta.url);
}

/** Whether it has the runs API, mailboxes, undo and fan-outs. */
export function hasRuns({ level }: Release): boolean {
  return level >= 4;
}

/** What the packages of such a release have written; see `runs/application.ts`. */
export function runsFixtureFile({ commit }: Release): URL {
  return new URL(`fixtures/${commit.slice(0, 8)}-runs.json.br`, import.meta.url);
}

/** The folders of three brokers that were killed; see `cluster/record.ts`. Older releases have none. */
export function clusterFixtureFile({ commit }: Release): URL {
  return new URL(`fixtures/${commit.slice(0, 8)}-cluster.json.br`, import.meta.url);
}
