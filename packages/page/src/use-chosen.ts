/** Hooks that keep the user's selection and the rows under the mouse stable while a live list changes. */
import { useRef, useState } from 'preact/hooks';

/**
 * Returns the item with the wanted key, or else the one that was returned before, or else the first.
 * For panels that only show something: the others need {@link useKept}.
 */
export function useChosen<T>(items: readonly T[], keyOf: (item: T) => string, wanted: string | undefined): T | undefined {
  const before = useRef<string | undefined>(undefined);
  const find = (key: string | undefined): T | undefined => items.find((item) => keyOf(item) === key);
  const chosen = find(wanted) ?? find(before.current) ?? items[0];
  before.current = chosen === undefined ? undefined : keyOf(chosen);
  return chosen;
}

/** What a panel with buttons shows. */
export interface Kept<T> {
  /** As it was seen last. Undefined: nothing is chosen, or it was gone before the view was opened. */
  readonly item: T | undefined;
  /** The list no longer has what was chosen. */
  readonly isGone: boolean;
}

/**
 * Chooses the item with the wanted key, or else the first, and keeps that choice when the item is gone. Otherwise the
 * buttons of another item would take its place, and a second click would hit them. The choice is made anew when `wanted` or
 * `list` changes. `list` names the filters that led to the items.
 */
export function useKept<T>(items: readonly T[], keyOf: (item: T) => string, wanted: string | undefined, list: string): Kept<T> {
  const choice = JSON.stringify([list, wanted]);
  const kept = useRef<{ readonly choice: string; readonly item: T | undefined }>({ choice, item: undefined });
  const before = kept.current.choice === choice ? kept.current.item : undefined;
  const key = before === undefined ? wanted : keyOf(before);
  const found = key === undefined ? items[0] : items.find((item) => keyOf(item) === key);
  kept.current = { choice, item: found ?? before };
  return { item: found ?? before, isGone: key !== undefined && found === undefined };
}

/** Rows that stay in their places while the mouse is over them. */
export interface HeldRows<T> {
  readonly rows: readonly T[];
  hold(): void;
  release(): void;
}

/** Returns the rows of a live list. While they are held, new ones do not push them away under the mouse. */
export function useHeldRows<T>(items: readonly T[], keyOf: (item: T) => string): HeldRows<T> {
  const [held, setHeld] = useState<readonly T[]>();
  const latest = new Map(items.map((item) => [keyOf(item), item]));
  return {
    rows: held?.map((item) => latest.get(keyOf(item)) ?? item) ?? items,
    hold: () => setHeld(items),
    release: () => setHeld(undefined),
  };
}
