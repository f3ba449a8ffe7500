/** Reads the language, library and version of a worker from its user agent. */
import type { ConnectedWorker } from '@millrace/proto/v1/workers';

const LANGUAGES: readonly (readonly [RegExp, string])[] = [
  [/typescript|^millrace-client$/, 'TypeScript'],
  [/node|-js$|^undici$/, 'JavaScript'],
  [/python|pyzeebe/, 'Python'],
  [/\bjava\b/, 'Java'],
  [/\bgo\b/, 'Go'],
  [/rust|tonic/, 'Rust'],
  [/csharp|dotnet/, 'C#'],
  [/ruby/, 'Ruby'],
  [/php/, 'PHP'],
];

/** A header names several products. The first of these patterns that one of them matches says most. */
const LIBRARIES = [/^millrace-(typescript|python|java|go|rust)$/, /^millrace-client$/, /zeebe|camunda/, /^grpc-|^tonic$/, /./];

/** What the header does not tell is empty. */
export function readUserAgent(userAgent: string): Pick<ConnectedWorker, 'language' | 'client' | 'version'> {
  const words = userAgent.replace(/\([^)]*\)/g, ' ').split(/[\s,]+/);
  const products = words.map((word) => word.split('/'));
  const ranked = LIBRARIES.flatMap((library) => products.filter(([name = '']) => library.test(name.toLowerCase())));
  const [client = '', version = ''] = ranked[0] ?? [];
  const languages = ranked.flatMap(([name = '']) => LANGUAGES.find(([pattern]) => pattern.test(name.toLowerCase()))?.[1] ?? []);
  return { language: languages[0] ?? '', client, version };
}
