/** Links an instance to its trace, if the server has `--trace-url`. */
import type { JSX } from 'preact';
import { useEffect, useState } from 'preact/hooks';
import { type Item, read } from '../api.ts';
import { t } from '../words.ts';

/** A W3C `traceparent` inside the JSON of the variable: its trace id, and its flags. Whoever starts an instance can write it. */
const TRACE_PARENT = /"traceparent"\s*:\s*"[\da-f]{2}-(?!0{32})([\da-f]{32})-[\da-f]{16}-([\da-f]{2})[-"]/;
const SAMPLED_FLAG = 1;

export function TraceLink({ variables }: { readonly variables: readonly Item<'variables'>[] }): JSX.Element | null {
  const carrier = variables.find(({ name, scopeKey, processInstanceKey }) => name === '_trace' && scopeKey === processInstanceKey);
  const [, traceId, flags = ''] = TRACE_PARENT.exec(carrier?.value ?? '') ?? [];
  const [template, setTemplate] = useState<string | null>(null);
  useEffect(() => {
    if (traceId === undefined) return;
    read<{ readonly traceUrl: string | null }>('/millrace/v1/page-settings').then(
      ({ traceUrl }) => setTemplate(traceUrl),
      // The frame already says that the connection is lost.
      () => undefined,
    );
  }, [traceId]);
  if (traceId === undefined || template === null) return null;
  if ((Number.parseInt(flags, 16) & SAMPLED_FLAG) === 0) return <span class="dim">{t('Trace not sampled')}</span>;
  return (
    <a href={template.replaceAll('{traceId}', traceId)} target="_blank" rel="noreferrer" title={traceId}>
      {t('Open trace')} <span aria-hidden="true">↗</span>
    </a>
  );
}
