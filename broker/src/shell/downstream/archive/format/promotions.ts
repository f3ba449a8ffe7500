/**
 * What a standby tells the cluster that it follows. Both reach the archive, so they need no connection to each other. A
 * restored cluster writes the same fence at its resume. The retention leaves these documents alone, because a former site may
 * return at any time.
 */
import type { ArchiveStore } from '../stores/archive-store.ts';
import { getDocument, putDocument } from './objects.ts';

/** The last attempt to replace a timeline. */
export interface Promotion {
  /** `requested`: the cluster shall take no commands. `promoted`: it must stop for good. */
  readonly state: 'requested' | 'canceled' | 'promoted';
  /** Counts from 1. */
  readonly attempt: number;
  readonly isPlanned: boolean;
  /** The timeline that the standby begins. */
  readonly successor: string;
  /** By partition id - 1: the last command that the successor has. Undefined until that is decided; empty after a restore. */
  readonly cutPositions?: readonly number[];
}

/** Resolves with undefined if there has been no attempt. */
export function getPromotion(store: ArchiveStore, timeline: string): Promise<Promotion | undefined> {
  return getDocument<Promotion>(store, keyOf(timeline));
}

export function putPromotion(store: ArchiveStore, timeline: string, promotion: Promotion): Promise<void> {
  return putDocument(store, keyOf(timeline), promotion);
}

function keyOf(timeline: string): string {
  return `promotions/${timeline}.json`;
}
