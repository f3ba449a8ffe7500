/** The public types of coverage. They name nothing of the broker, so that they compile where it is not installed. */

/** One flow node or sequence flow. */
export interface CoveredElement {
  readonly id: string;
  /** As records name it, such as SERVICE_TASK; SEQUENCE_FLOW for flows. */
  readonly type: string;
  readonly name: string;
  /** How often it was reached or taken. */
  readonly count: number;
}

/** The coverage of one version of a process. Plain data but for `svg`: JSON has all of it. */
export interface ProcessCoverage {
  readonly processId: string;
  readonly version: number;
  readonly name: string;
  /** Instances that were looked at. */
  readonly instances: number;
  readonly nodes: readonly CoveredElement[];
  readonly flows: readonly CoveredElement[];
  /** Ids of nodes and flows with count 0. */
  readonly missing: readonly string[];
  /** Reached nodes and taken flows over all of them, 0 to 1. */
  readonly ratio: number;
  /**
   * The diagram as an SVG picture: what was walked is green, what was not is grey. A file without
   * drawing gives an empty picture.
   */
  svg(): string;
}
