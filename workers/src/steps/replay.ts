/** For the planted bugs of the simulation. */
export { Replay } from './legacy/replay.ts';
