/** What a part of the broker reports to the health endpoints. */

/** The health of one component of the broker. */
export interface HealthComponent {
  readonly name: string;
  readonly healthy: boolean;
  /** Whether only a restart of the broker helps. */
  readonly isDead?: boolean;
  /** Whether the broker is ready without it. */
  readonly isOptional?: boolean;
  /** Why it is not healthy. Empty when it is. */
  readonly reason: string;
  /** Since when an exporter's target has everything. Null: since the first start. Undefined: nobody knows. */
  readonly completeSince?: string | null | undefined;
}
