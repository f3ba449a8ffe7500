/** Applies the exemptions to single calls, and counts those that it has excused. */
import { overlap, type Span } from './call-times.ts';
import { type Breach, EXEMPTIONS, type Exemption, type PeriodKind } from './exemptions.ts';

export interface Period extends Span {
  readonly kind: PeriodKind;
  /** If it has one, it excuses nothing that is known to have happened in another cluster. */
  readonly clusterId?: number;
}

/** What these miss at one look may have come at the next. */
const CURABLE: readonly Breach[] = ['messageLost', 'messageDropped', 'movingMessage', 'timerLost'];

export class Excuses {
  /** All that are known at this look. */
  periods: readonly Period[] = [];
  readonly #excused = new Map(EXEMPTIONS.map((exemption) => [exemption, new Set<string>()]));

  /** The calls that each exemption has excused, as `exempt.BREACH.PERIOD`. */
  get counts(): Readonly<Record<string, number>> {
    return Object.fromEntries([...this.#excused].map(([{ breach, during }, calls]) => [`exempt.${breach}.${during}`, calls.size]));
  }

  /** Whether the docs give up a promise for this call. `spans`: when it was exposed. One of them must meet a period. */
  covers(breach: Breach, call: string, spans: readonly Span[], clusterId?: number): boolean {
    const met = this.periods.filter(
      (period) => (period.clusterId ?? clusterId) === (clusterId ?? period.clusterId) && spans.some((span) => overlap(span, period)),
    );
    const applies = (one: Exemption): boolean => one.breach === breach && met.some(({ kind }) => kind === one.during);
    const exemption = EXEMPTIONS.find(applies);
    if (exemption !== undefined) this.#excused.get(exemption)?.add(call);
    return exemption !== undefined;
  }

  /** Is called before the last look, so that no message counts that was only late. */
  forgetCurable(): void {
    for (const [{ breach }, calls] of this.#excused) if (CURABLE.includes(breach)) calls.clear();
  }
}
