/** Options for the web page. */
import type { OptionTable } from '../config-option.ts';

/** Validates the URL template. It is sent to everybody who may open the page, so it must not contain a user or password. */
function traceUrl(given: string): string | undefined {
  if (!/^https?:\/\/[^/\s]\S*$/i.test(given) || !given.includes('{traceId}')) return undefined;
  const example = given.replaceAll('{traceId}', 'a'.repeat(32));
  if (!URL.canParse(example)) return undefined;
  const { username, password } = new URL(example);
  return username + password === '' ? given : undefined;
}

export const pageOptions = {
  traceUrl: {
    flag: 'trace-url',
    argument: 'URL',
    defaultValue: undefined,
    defaultText: 'none',
    description: "the page links an instance to its trace, such as 'https://jaeger.example/trace/{traceId}'",
    expected: 'an http or https URL that contains {traceId} and no user or password',
    parse: traceUrl,
  },
} satisfies Partial<OptionTable>;
