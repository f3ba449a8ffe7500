/** Reads `millrace:backoff`: the waits between the attempts of an element's job. */
import { parseDuration } from '../../feel/duration.ts';
import { isProblem, type Problem } from '../../protocol/problem.ts';
import { backoffProblem, type StoredBackoff } from '../../protocol/stored-backoff.ts';
import { attribute, type XmlElement } from '../xml/xml-element.ts';
import { ownExtension } from './own-extension.ts';

/** The backoff of an element, or why it cannot have it; undefined if it names none. */
export function backoffOf(owner: XmlElement): StoredBackoff | Problem | undefined {
  const element = ownExtension(owner, 'backoff');
  if (element === undefined) return undefined;
  const [from, to] = [waitOf(element, 'from'), waitOf(element, 'to')];
  if (isProblem(from)) return from;
  if (isProblem(to)) return to;
  const backoff = { fromMs: from.ms, toMs: to.ms };
  const problem = backoffProblem(backoff);
  return problem === undefined ? backoff : { problem };
}

function waitOf(element: XmlElement, name: string): { readonly ms: number } | Problem {
  const text = attribute(element, name);
  const duration = parseDuration(text);
  if (duration?.kind === 'days-duration') return { ms: duration.seconds * 1_000 + Math.floor(duration.nanos / 1_000_000) };
  return {
    problem: `Expected a backoff whose '${name}' is an ISO 8601 duration such as 'PT30S' or 'P1D', but it is '${text.slice(0, 200)}'`,
  };
}
