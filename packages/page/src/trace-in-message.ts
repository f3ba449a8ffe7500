/** Zeebe's Java client, and a panic in Go, put the stack trace into the message of a failure. */

/** The first frame of Java, JavaScript or .NET, or the head of a goroutine's stack. */
const FIRST_FRAME = /\r?\n(?:[ \t]+at \S|goroutine \d+ \[)/;

/** Returns the message without its stack trace. */
export function headOf(message: string): string {
  const end = message.search(FIRST_FRAME);
  return end > 0 ? message.slice(0, end) : message;
}

/** Returns a message that has a stack trace; undefined for others. */
export function traceIn(message: string): string | undefined {
  return headOf(message) === message ? undefined : message;
}
