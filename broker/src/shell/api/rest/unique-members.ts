/** JSON parsers keep the last of two members with one name. In a request that changes many things, that would drop a condition. */
import { invalidRequest } from '../http/problem-document.ts';
import type { Shape } from './shape.ts';

/** Throws a RequestError if an object at any depth of this valid JSON text has a name twice. */
export function expectUniqueMembers(json: string): void {
  const objects: Set<string>[] = [];
  let [start, end] = [0, 0];
  for (let at = 0; at < json.length; at++) {
    if (json[at] === '{') objects.push(new Set());
    else if (json[at] === '}') objects.pop();
    else if (json[at] === '"') {
      start = at++;
      while (at < json.length && json[at] !== '"') at += json[at] === '\\' ? 2 : 1;
      end = at + 1;
    } else if (json[at] === ':') {
      const name = JSON.parse(json.slice(start, end)) as string;
      if (objects.at(-1)?.has(name)) throw invalidRequest(`'${name}' is given twice, and only one would count: give it once`);
      objects.at(-1)?.add(name);
    }
  }
}

/** The same shape, with {@link expectUniqueMembers}. */
export function withUniqueMembers<T>(shape: Shape<T>): Shape<T> {
  return {
    ...shape,
    read(json, at) {
      const value = shape.read(json, at);
      expectUniqueMembers(json);
      return value;
    },
  };
}
