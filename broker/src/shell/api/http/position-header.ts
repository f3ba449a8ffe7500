/** The response header or trailer with the log position of a command. A client passes it to later queries to read its own writes. */
import type { WrittenCommand } from '../../gateway/service/context/submit.ts';

/** Its value is `partition=position`, separated by commas if there are several. */
export const POSITION_HEADER = 'millrace-position';

/** Returns the value of {@link POSITION_HEADER}. */
export function positionText({ partitionNumber, position }: WrittenCommand): string {
  return `${partitionNumber}=${position}`;
}
