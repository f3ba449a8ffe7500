/** Turns the counts of elements into what the diagram of a process shows. */
import { link } from './address.ts';
import type { Statistics } from './api.ts';
import type { ElementFigures } from './parts/diagram.tsx';
import { count, duration } from './words.ts';

type ElementCounts = Statistics['elements']['item'];
type Figures = ReadonlyMap<string, ElementFigures>;

/** The diagram shows where instances are, how many passed, or how long they stayed. */
export type Shown = 'now' | 'passes' | 'duration';

/** The version of a process whose instances are counted, as the URL of a list names it. */
interface CountedVersion {
  readonly process: string;
  readonly tenant: string | undefined;
  readonly version: string;
}

/** The instances at an element that have no incident. */
export function hereNow({ active, incidents, bodyIncidents = 0 }: ElementCounts): number {
  return Math.max(0, active - incidents + bodyIncidents);
}

/** Returns the instances that are at each element now, with links to them. */
export function figuresNow(elements: readonly ElementCounts[], of: CountedVersion): Figures {
  return new Map(
    elements.map((element) => {
      const { elementId, incidents } = element;
      const here = hereNow(element);
      return [elementId, { here, incidents, to: link('/instances', { ...of, at: elementId, ...(here === 0 && { state: 'incident' }) }) }];
    }),
  );
}

export function meanMs({ completed, completedMs }: ElementCounts): number {
  return completed === 0 ? 0 : completedMs / completed;
}

/** Returns a heat map: the strongest colour is at the element with the largest value. */
export function heatMap(elements: readonly ElementCounts[], shown: 'passes' | 'duration'): Figures {
  const valueOf = (element: ElementCounts): number => (shown === 'passes' ? element.completed : meanMs(element));
  const largest = Math.max(1, ...elements.map(valueOf));
  return new Map(
    elements
      .filter((element) => valueOf(element) > 0)
      .map((element) => {
        const value = valueOf(element);
        // The square root makes differences between small values visible, too.
        return [element.elementId, { heat: Math.sqrt(value / largest), text: shown === 'passes' ? count(value) : duration(value) }];
      }),
  );
}
