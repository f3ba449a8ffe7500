/** A button that gives a command to the broker. It is off while there is no connection. */
import type { ButtonHTMLAttributes, JSX } from 'preact';
import { connection } from '../connection.ts';

interface ActionButtonProps extends ButtonHTMLAttributes<HTMLButtonElement> {
  /** Whether the person may give the command, see `permissions.ts`. Otherwise there is no button. */
  readonly allowed: boolean;
}

export function ActionButton({ allowed, disabled, ...others }: ActionButtonProps): JSX.Element | null {
  return allowed ? <button type="button" {...others} disabled={disabled === true || connection.value.isLost} /> : null;
}
