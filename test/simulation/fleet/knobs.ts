/** What a seed draws: the shape of the fleet, and a few strong kinds of faults. */
import type { Random } from '../../../broker/src/shell/platform/random.ts';

/** See `mistakes.ts`. Further ones need a standby. */
const MISTAKES = [
  'lostAndActivated',
  'removedAndAdded',
  'formerHomeReturns',
  'otherTimeZone',
  'wrongClock',
  'repeatedCommand',
  'clone',
] as const;
export type Mistake = (typeof MISTAKES)[number] | 'emptiedClone' | 'replacedBroker' | 'forgottenStandby' | 'lostBeforePromotion';

const OUTAGES = ['killed', 'cutOff', 'cutFromClusters'] as const;

/** A seed has each mistake with a chance of one in so many. */
const MISTAKE_EVERY = 6;

/** Repeats between clusters take up to 30 s. */
const WAIT_MS_MAX = 90_000;

/** Rates are events in a second of virtual time. */
export interface Knobs {
  /** All of them, and those that found the fleet. The others may be added. */
  readonly clusters: number;
  readonly founders: number;
  readonly proxies: number;
  /** Whether cluster 1 has three brokers. All others have one. */
  readonly isReplicated: boolean;
  /** How many of the clusters have two partitions instead of one, 0 to 1. */
  readonly twoPartitionShare: number;
  /** Whether proxies prefer their site. */
  readonly hasSites: boolean;
  /** Longest delay of a message between two sites, and longest sync, in milliseconds. */
  readonly delayMsMax: number;
  readonly syncMsMax: number;
  readonly callRate: number;
  /** Whether clients only create instances that wait, and publish their messages. */
  readonly isMeetingsOnly: boolean;
  /** Lines that are cut, connections that are reset, proxies, brokers and whole sites that die or stand still. */
  readonly cutRate: number;
  readonly resetRate: number;
  readonly proxyRate: number;
  readonly brokerRate: number;
  readonly siteRate: number;
  /** Longest fault, in milliseconds. */
  readonly faultMsMax: number;
  /** Longest wait for something that must happen in a healed fleet, in milliseconds. */
  readonly waitMsMax: number;
  /** Changes of the list. */
  readonly changeRate: number;
  /** Further changes of weights. With any, each founder also gets a weight before the faults begin. */
  readonly weighRate: number;
  /** Whether the operator also forces homes, and declares clusters lost, at random. */
  readonly forces: boolean;
  readonly loses: boolean;
  readonly mistakes: readonly Mistake[];
  /** How a site fails that the operator gives up. `cutFromClusters`: the proxies of its site still reach it. */
  readonly outage: (typeof OUTAGES)[number];
  /** Moves of instances. With 0, there are no instances of `roam` either. */
  readonly moveRate: number;
  /** How many commands of moves and subscriptions between partitions are lost, late or doubled, 0 to 1. */
  readonly strayShare: number;
}

export function drawMistakes(random: Random, choices: readonly Mistake[]): readonly Mistake[] {
  return choices.filter(() => random.integer(MISTAKE_EVERY) === 0);
}

export function drawKnobs(random: Random): Knobs {
  const oneOf = (...values: readonly number[]): number => values[random.integer(values.length)] ?? 0;
  // The cost grows with the square of the clusters, and most races need two or three. From four on, each key has a cluster that is no place.
  const clusters = random.integer(12) === 0 ? oneOf(5, 6, 7, 8) : oneOf(2, 2, 2, 2, 4, 4, 3, 3, 4, 4);
  return {
    clusters,
    founders: Math.max(1, clusters - oneOf(0, 0, 1, 2)),
    proxies: oneOf(1, 2, 2, 3),
    isReplicated: clusters < 4 && random.integer(20) === 0,
    twoPartitionShare: oneOf(0, 0.5),
    hasSites: random.integer(2) === 0,
    delayMsMax: oneOf(1, 10, 10, 80),
    syncMsMax: oneOf(1, 1, 5, 40),
    callRate: oneOf(3, 5, 8),
    isMeetingsOnly: false,
    cutRate: oneOf(0, 0.5, 1.2),
    resetRate: oneOf(0, 0, 0.5, 2),
    proxyRate: oneOf(0, 0, 0.3, 0.6),
    brokerRate: oneOf(0, 0, 0.3),
    siteRate: oneOf(0, 0.15, 0.3),
    faultMsMax: oneOf(1_500, 4_000, 9_000),
    waitMsMax: WAIT_MS_MAX,
    changeRate: oneOf(0, 0.5, 1.5),
    forces: random.integer(5) === 0,
    loses: random.integer(8) === 0,
    moveRate: oneOf(2, 4, 8),
    strayShare: oneOf(0, 0.1, 0.3),
    mistakes: drawMistakes(random, MISTAKES),
    outage: OUTAGES[random.integer(OUTAGES.length)] ?? 'killed',
    weighRate: oneOf(0, 0.3, 1),
  };
}
