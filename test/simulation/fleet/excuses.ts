/** Chooses the exemptions and the periods that may excuse a breach in a fleet. */
import { type Breach, FLEET_EXEMPTIONS, type PeriodKind } from '../world/exemptions.ts';
import type { Span, World } from '../world/world.ts';

export interface Period extends Span {
  readonly kind: PeriodKind;
  /** If it has one, it excuses nothing that is known to have happened in another cluster. */
  readonly clusterId?: number;
  /** If it has one, it excuses no other call. */
  readonly call?: string;
}

/** What these miss at one look may have come at the next. */
const CURABLE: readonly Breach[] = ['messageLost', 'messageDropped', 'movingMessage', 'secondOutage', 'timerLost'];

export class Excuses {
  /** All that are known at this look. */
  periods: readonly Period[] = [];
  readonly #world: World;

  constructor(world: World) {
    this.#world = world;
    for (const exemption of FLEET_EXEMPTIONS) world.recount(exemption);
  }

  /** Whether the docs give up a promise for this call. `spans`: when it was exposed. One of them must meet a period. */
  covers(breach: Breach, call: string, spans: readonly Span[], clusterId?: number): boolean {
    const here = this.periods.filter((period) => (period.clusterId ?? clusterId) === (clusterId ?? period.clusterId));
    const periodsOf = (during: PeriodKind): readonly Period[] =>
      here.filter((period) => period.kind === during && (period.call ?? call) === call);
    return FLEET_EXEMPTIONS.some((one) => one.breach === breach && this.#world.exempts(one, call, spans, periodsOf(one.during)));
  }

  /** Is called before the last look, so that no message counts that was only late. */
  forgetCurable(): void {
    for (const exemption of FLEET_EXEMPTIONS) if (CURABLE.includes(exemption.breach)) this.#world.recount(exemption);
  }
}
