/** The header or trailer of an answer that tells where its command was written. */
import type { WrittenCommand } from '../../gateway/service/context/submit.ts';

/** Its value is `partition=position`, separated by commas if there are several. */
export const POSITION_HEADER = 'millrace-position';

/** Returns the value of {@link POSITION_HEADER}. */
export function positionText({ partitionNumber, position }: WrittenCommand): string {
  return `${partitionNumber}=${position}`;
}
