/** Durations as people write them in tests. */
import type { Duration } from '../../time/duration.ts';

/** A span: a duration of the SDK, or words such as '3 days', '1 hour', '90 minutes'. */
export type TestDuration = Duration | `${number} ${'millisecond' | 'second' | 'minute' | 'hour' | 'day' | 'week'}${'' | 's'}`;
