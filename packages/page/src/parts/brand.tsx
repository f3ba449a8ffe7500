/** The mark and the name of the product. */
import type { JSX } from 'preact';

const MARK = new URL('../mark.svg', import.meta.url).href;

export function Brand({ to }: { readonly to: string }): JSX.Element {
  return (
    <a class="brand" href={to}>
      <img src={MARK} alt="" width="26" height="26" />
      <span>Millrace</span>
    </a>
  );
}
