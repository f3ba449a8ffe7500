/** Reads the files of transitions. README.md describes their members. */
import { readdirSync, readFileSync } from 'node:fs';
import { basename } from 'node:path';
import { parse } from 'yaml';
import { z } from 'zod';

/** The first member of an action is its `op`, with the name, names or branches as its value. */
const shortPlan = z.array(z.record(z.string(), z.unknown()));

const expectation = z.strictObject({
  state: z.enum(['sleeping', 'completed', 'canceled', 'failed', 'incident', 'handed back', 'stopped']),
  effects: z.string().optional(),
  effectsInAnyOrder: z.string().optional(),
  journal: z.string().optional(),
  journalHas: z.string().optional(),
  value: z.array(z.unknown()).optional(),
  error: z.string().optional(),
  warnings: z.array(z.string()).optional(),
  probes: z.record(z.string(), z.tuple([z.number(), z.number()])).optional(),
});

const event = z.union([
  z.enum(['cancel', 'retry', 'kill']),
  z.strictObject({ deploy: shortPlan }),
  z.strictObject({ send: z.string(), data: z.record(z.string(), z.unknown()).optional() }),
  z.strictObject({ retryFrom: z.string() }),
  z.strictObject({ retryIsRefused: z.string() }),
  z.strictObject({ await: z.string() }),
  z.strictObject({ release: z.string() }),
  z.strictObject({ expect: expectation }),
]);

const storedCase = z.strictObject({
  case: z.string(),
  event: z.string(),
  next: z.string(),
  worker: z.strictObject({ slots: z.number().exactOptional(), timeoutMs: z.number().exactOptional() }).optional(),
  run: z.strictObject({ attempts: z.number().exactOptional(), onExhausted: z.literal('fail').exactOptional() }).optional(),
  stored: z.string().optional(),
  old: z.string().optional(),
  answers: z.record(z.string(), z.array(z.union([z.number(), z.enum(['hold', 'never'])]))).optional(),
  plan: shortPlan,
  events: z.array(event).default([]),
  expect: expectation,
});

export type ShortPlan = z.infer<typeof shortPlan>;
export type Expectation = z.infer<typeof expectation>;
/** `passTo` replaces the worker by that of another command. */
export type CaseEvent = z.infer<typeof event> | { readonly passTo: string };

export interface Case extends Omit<z.infer<typeof storedCase>, 'case' | 'event' | 'next' | 'events'> {
  readonly title: string;
  readonly events: readonly CaseEvent[];
}

const read = (path: string): unknown => parse(readFileSync(new URL(path, import.meta.url), 'utf8'));
const transitionOf = (state: string, cause: string, next: string): string => `${state}, ${cause} -> ${next}`;

export function readTransitions(): string[] {
  const machine = z.record(z.string(), z.record(z.string(), z.string())).parse(read('machine.yaml'));
  return Object.entries(machine).flatMap(([state, exits]) => Object.entries(exits).map((exit) => transitionOf(state, ...exit)));
}

export function readCases(): (Case & { readonly transition: string })[] {
  return readdirSync(new URL('transitions', import.meta.url)).flatMap((file) => {
    const { data, error } = z.array(storedCase).safeParse(read(`transitions/${file}`));
    if (error) throw new Error(`Expected cases in ${file}, but:\n${z.prettifyError(error)}`);
    return data.map((one) => {
      const transition = transitionOf(basename(file, '.yaml'), one.event, one.next);
      return { ...one, transition, title: `${transition}: ${one.case}` };
    });
  });
}
