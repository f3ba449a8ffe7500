/**
 * Processors of CLOCK. They change no state: they record that the clock of the broker was moved by
 * hand, which explains a leap of the time stamps.
 */
import type { Processors } from '../processing/processing.ts';

/** The value `time` is the time after the move. */
export const clockCommands: Processors<'CLOCK'> = {
  PIN(p, { value }) {
    p.answer(p.emit('CLOCK', 'PINNED', p.nextKey(), value));
    return undefined;
  },
  ADVANCE(p, { value }) {
    p.answer(p.emit('CLOCK', 'ADVANCED', p.nextKey(), value));
    return undefined;
  },
  RESET(p, { value }) {
    p.answer(p.emit('CLOCK', 'RESETTED', p.nextKey(), value));
    return undefined;
  },
};
