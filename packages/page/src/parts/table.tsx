/** Tables whose rows lead to another view: by mouse, and with the arrow keys and Enter. */
import type { ComponentChildren, JSX } from 'preact';
import { go } from '../address.ts';

interface RowProps {
  /** Where the row leads. */
  readonly to: string;
  readonly isSelected?: boolean;
  readonly children: ComponentChildren;
}

function move(event: KeyboardEvent, row: HTMLElement, to: string): void {
  if (event.target !== row) return;
  if (event.key === 'Enter') go(to);
  const next = event.key === 'ArrowDown' ? row.nextElementSibling : event.key === 'ArrowUp' ? row.previousElementSibling : null;
  if (!(next instanceof HTMLElement)) return;
  event.preventDefault();
  next.focus();
}

export function Row({ to, isSelected, children }: RowProps): JSX.Element {
  return (
    <tr
      tabIndex={0}
      aria-current={isSelected === true ? 'true' : undefined}
      onClick={(event) => {
        // Links and buttons in the row do what they say, and a selected text stays selected.
        if (!(event.target as Element).closest('a, button, input, label') && getSelection()?.isCollapsed !== false) go(to);
      }}
      onKeyDown={(event) => move(event, event.currentTarget, to)}
    >
      {children}
    </tr>
  );
}
