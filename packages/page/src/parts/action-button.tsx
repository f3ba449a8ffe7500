/** A button that gives a command to the broker. It is off while there is no connection. */
import type { ButtonHTMLAttributes, JSX } from 'preact';
import { connection } from '../connection.ts';

interface ActionButtonProps extends ButtonHTMLAttributes<HTMLButtonElement> {
  /** Whether the person may give the command, see `permissions.ts`. Otherwise there is no button. */
  readonly allowed: boolean;
}

export function ActionButton({ allowed, disabled, onClick, ...others }: ActionButtonProps): JSX.Element | null {
  if (!allowed) return null;
  return (
    <button
      type="button"
      {...others}
      disabled={disabled === true || connection.value.isLost}
      // Ignores the second click of a double click: the first command may have finished by then, and the button be enabled again.
      onClick={(event) => (event.detail > 1 ? event.preventDefault() : onClick?.(event))}
    />
  );
}
