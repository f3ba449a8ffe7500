/** What the logs of a fleet say about the times at which each message and signal was under way. */
import type { AnyRecord } from '../../../broker/src/core/protocol/record.ts';
import type { Span } from '../world/world.ts';

interface Leg {
  readonly call: string;
  readonly fromMs: number;
  untilMs: number;
}

/** The name of the call that has sent these variables. Those of `roam` are their own name. */
export function callOf(variables: string): string {
  const { paid, label, signal } = JSON.parse(variables || '{}') as Partial<Record<string, number>>;
  const number = paid ?? label ?? signal;
  return number === undefined ? variables : `call ${number}`;
}

export class TransitLog {
  readonly #legs: Leg[] = [];
  readonly #accepted = new Set<string>();
  /** Offers and deliveries without an answer, by partition and key. */
  readonly #open = new Map<string, Leg>();

  /** Each moment at which a partition has accepted it, and each offer and delivery until its answer. */
  of(call: string): readonly Span[] {
    return this.#legs.filter((leg) => leg.call === call);
  }

  /** Whether the log of the cluster that has accepted it still has it. A signal may have reached the others without that. */
  isAccepted(call: string): boolean {
    return this.#accepted.has(call);
  }

  note(partition: number, { valueType, intent, key, value, timestampMs }: AnyRecord): void {
    const place = `${partition} ${key}`;
    if ((valueType === 'MESSAGE' && intent === 'PUBLISHED') || (valueType === 'SIGNAL' && intent === 'BROADCASTED' && !value.isRelayed))
      this.#accepted.add(callOf(value.variables));
    if ((valueType === 'MESSAGE' && intent === 'PUBLISHED') || (valueType === 'SIGNAL' && intent === 'BROADCASTED'))
      this.#legs.push({ call: callOf(value.variables), fromMs: timestampMs, untilMs: timestampMs });
    else if ((valueType === 'MESSAGE_SUBSCRIPTION' && intent === 'CORRELATING') || (valueType === 'FLEET_DELIVERY' && intent === 'QUEUED'))
      this.#begin(place, callOf(value.variables), timestampMs);
    else if (
      (valueType === 'MESSAGE_SUBSCRIPTION' && ['CORRELATED', 'REJECTED', 'DELETED'].includes(intent)) ||
      (valueType === 'FLEET_DELIVERY' && intent === 'ACKNOWLEDGED')
    )
      this.#end(place, timestampMs);
  }

  #begin(place: string, call: string, fromMs: number): void {
    if (this.#open.get(place)?.call === call) return;
    this.#end(place, fromMs);
    const leg = { call, fromMs, untilMs: Infinity };
    this.#legs.push(leg);
    this.#open.set(place, leg);
  }

  #end(place: string, untilMs: number): void {
    Object.assign(this.#open.get(place) ?? {}, { untilMs });
    this.#open.delete(place);
  }
}
