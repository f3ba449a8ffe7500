/** For the planted bugs of the simulation. */
export { ReplayedPast } from './legacy/replayed-past.ts';
