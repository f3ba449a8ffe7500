/** The fields that limit a list to a time window (`from` and `to` in the URL). Render them inside an element of the class `filters`. */

import type { JSX } from 'preact';
import type { Query } from '../address.ts';
import { brokerNowMs } from '../broker-clock.ts';
import { ANY_TIME, dateText, hasWindow, RANGES } from '../time-window.ts';
import { t } from '../words.ts';

const MINUTE_MS = 60_000;

interface TimeFilterProps {
  /** The event whose time is filtered, such as "Started". */
  readonly label: string;
  readonly query: Query;
  /** Gets the new `from` and `to`. */
  readonly set: (changed: Query) => void;
}

/** The value of a field for a date, which is in the browser's zone. */
function localText(date: string | undefined): string {
  const at = new Date(date ?? Number.NaN);
  return Number.isNaN(at.getTime()) ? '' : new Date(at.getTime() - at.getTimezoneOffset() * MINUTE_MS).toISOString().slice(0, 16);
}

export function TimeFilter({ label, query, set }: TimeFilterProps): JSX.Element {
  const choose = (name: string): void => {
    const range = RANGES.find((one) => one.name === name);
    set({ ...ANY_TIME, ...(range && { from: dateText(Math.floor((brokerNowMs() - range.ms) / MINUTE_MS) * MINUTE_MS) }) });
  };
  return (
    <>
      <label>
        {label}
        <select value={hasWindow(query) ? 'chosen' : ''} onChange={({ currentTarget }) => choose(currentTarget.value)}>
          <option value="">{t('at any time')}</option>
          {RANGES.map(({ name, sentence }) => (
            <option key={name} value={name}>
              {t(sentence)}
            </option>
          ))}
          {hasWindow(query) && <option value="chosen">{t('in this time')}</option>}
        </select>
      </label>
      {hasWindow(query) &&
        (['from', 'to'] as const).map((end) => (
          <label key={end}>
            {t(end === 'from' ? 'From' : 'Until')}
            <input
              type="datetime-local"
              max="9999-12-31T23:59"
              value={localText(query[end])}
              onChange={({ currentTarget: { value, validity } }) => {
                // A date that is half typed has no value either, and must not clear the filter.
                if (validity.valid) set({ [end]: value === '' ? undefined : dateText(Date.parse(value)) });
              }}
            />
          </label>
        ))}
    </>
  );
}
