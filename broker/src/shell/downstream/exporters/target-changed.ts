/** Tells the broker that a target has not got the records that it had. */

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
