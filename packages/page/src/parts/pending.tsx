/** The placeholder for a view whose query has not been answered. */
import type { JSX } from 'preact';
import { t } from '../words.ts';

/** Says why there is no answer, or, after a moment, that one is on its way. */
export function Pending({ problem }: { readonly problem: string | undefined }): JSX.Element {
  if (problem === undefined) return <p class="dim loading">{t('Loading…')}</p>;
  return (
    <section role="alert">
      <h1>{t('The broker returned no result.')}</h1>
      <p>{problem}</p>
    </section>
  );
}
