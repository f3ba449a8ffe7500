/** Shows who is signed in, and says when the session has ended. */
import type { JSX } from 'preact';
import { signOut } from '../api.ts';
import { isSignedOut, person } from '../person.ts';
import { t } from '../words.ts';
import { attempt } from './dialog.tsx';

export function SignOut(): JSX.Element | null {
  const { name, canSignOut } = person.value;
  if (canSignOut !== true) return null;
  return (
    <>
      <span class="person" title={name}>
        {name}
      </span>
      <button type="button" onClick={() => attempt(signOut())}>
        {t('Sign out')}
      </button>
    </>
  );
}

/** The reader signs in in another tab, because a form here may hold what they have typed. */
export function SessionEnded(): JSX.Element | null {
  if (!isSignedOut.value) return null;
  return (
    <div class="notice lost" role="alert">
      {t('Your session has ended.')}{' '}
      <a href="/" target="_blank" rel="noopener">
        {t('Sign in again')}
      </a>
    </div>
  );
}
