/**
 * Links between the keys of an instance that has moved to another partition or cluster. A move gives it a new key, and each key has its own
 * history.
 */
import type { JSX } from 'preact';
import { link } from '../address.ts';
import { type Item, search } from '../api.ts';
import { useAnswer } from '../use-answer.ts';
import { t } from '../words.ts';

function OtherKey({ words, instanceKey }: { readonly words: string; readonly instanceKey: string | null | undefined }): JSX.Element | null {
  if (!instanceKey) return null;
  return (
    <p class="row">
      <span>{words}</span>
      <a href={link(`/instances/${instanceKey}`)}>{instanceKey}</a>
    </p>
  );
}

export function MoveLinks({ instance }: { readonly instance: Item<'processInstances'> }): JSX.Element {
  return (
    <>
      <OtherKey words={t('It has moved here. Its earlier history:')} instanceKey={instance.movedFromKey} />
      <OtherKey words={t('It has moved, and continues as')} instanceKey={instance.movedToKey} />
    </>
  );
}

/** Links to the new key of a moved instance whose old history is gone, as when its cluster was removed. */
export function Successor({ movedFromKey }: { readonly movedFromKey: string }): JSX.Element {
  const { value } = useAnswer(movedFromKey, () => search('processInstances', { filter: { movedFromKey } }));
  return <OtherKey words={t('It has moved, and continues as')} instanceKey={value?.items[0]?.processInstanceKey} />;
}
