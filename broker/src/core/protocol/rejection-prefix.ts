/** The prefix that a gateway puts before the text of a rejection. It is Zeebe's, and clients expect it, so it never changes. */

const REJECTED = /^Command '\w+' rejected with code '\w+': /;

export function withCommand(intent: string, rejectionType: string, text: string): string {
  return `Command '${intent}' rejected with code '${rejectionType}': ${text}`;
}

/** Returns a refusal without the name of its command and its code, which tell people nothing. */
export function withoutCommand(problem: string): string {
  return problem.replace(REJECTED, '');
}
