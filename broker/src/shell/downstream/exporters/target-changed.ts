/** Errors by which an exporter tells the broker that its target, the system that it writes to, does not hold what the broker expects. */

/**
 * Something else has written into the target, such as another leader, or it has lost its last records. An
 * exporter throws this, and the broker opens the partition again.
 */
export class TargetChanged extends Error {
  override readonly name = 'TargetChanged';
}

/** The target must not be used as it is, and nothing in it is changed. The broker asks again, as after any error. */
export class TargetRefused extends Error {
  override readonly name = 'TargetRefused';
}
