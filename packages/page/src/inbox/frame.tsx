/**
 * The frame around the inbox, the page on which people work on their user tasks. It sends only requests that the permission `tasks` allows.
 */
import type { JSX } from 'preact';
import { useEffect } from 'preact/hooks';
import { connection, poll } from '../connection.ts';
import { Brand } from '../parts/brand.tsx';
import { Dialog } from '../parts/dialog.tsx';
import { Pending } from '../parts/pending.tsx';
import { Preferences } from '../parts/preferences.tsx';
import { SessionEnded, SignOut } from '../parts/session.tsx';
import { useAnswer } from '../use-answer.ts';
import { clock, language, t } from '../words.ts';
import { Inbox } from './inbox.tsx';
import { readMember } from './tasks.ts';
import './inbox.css';

function Content(): JSX.Element {
  const { known: member, problem } = useAnswer('member', readMember);
  if (member === undefined) return <Pending problem={problem} />;
  if (member !== null) return <Inbox member={member} />;
  return (
    <div class="empty">
      <h1>{t('The inbox needs to know who you are.')}</h1>
      <p>{t('Start the broker with --access, and give people the permission “tasks”.')}</p>
    </div>
  );
}

export function InboxFrame(): JSX.Element {
  const { isLost, answeredAtMs } = connection.value;
  useEffect(poll, []);
  useEffect(() => {
    document.title = `${t('Inbox')} · Millrace`;
  }, [language.value]);
  return (
    <>
      <header class="inbox-bar">
        <Brand to="/inbox" />
        <span class="tools">
          <Preferences />
          <SignOut />
        </span>
      </header>
      <SessionEnded />
      {isLost && (
        <div class="notice lost" role="status">
          {t('No connection to {address}. What you see is from {time}.', { address: location.host, time: clock(answeredAtMs) })}
        </div>
      )}
      <main id="main" class="inbox" tabIndex={-1}>
        <Content />
      </main>
      <Dialog />
    </>
  );
}
