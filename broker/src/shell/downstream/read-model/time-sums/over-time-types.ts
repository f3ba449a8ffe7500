/** The query and the answer of the statistic `overTime`. */
import type { Durations } from '../../../../summaries/durations.ts';
import type { COUNTERS, HISTOGRAMS } from './sum-rows.ts';

export interface OverTime {
  readonly about: {
    /** The first interval is the one with this date. The last one begins before `to`. */
    readonly from: string;
    readonly to: string;
    /** The length of an interval. Intervals begin at its multiples since 1970. */
    readonly resolutionMs: number;
    readonly processDefinitionId?: string | undefined;
    /** With it, the figures of instances are 0. */
    readonly jobType?: string | undefined;
    readonly tenantId?: string | undefined;
  };
  /** The counters of what is open have the backlog at the end of the interval. A duration counts where it ends. */
  readonly item: { readonly [C in keyof typeof COUNTERS]: number } & { readonly [H in keyof typeof HISTOGRAMS]: Durations } & {
    /** The beginning of the interval. */
    readonly time: string;
    /** Events may be missing, and the backlog may be wrong. Absent: false. */
    readonly isIncomplete?: boolean;
  };
}
