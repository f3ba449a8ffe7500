/**
 * `npm run build` installs packages, generates code and compiles, each only when it is out of date.
 */
import { setUp } from './set-up.mjs';

await setUp();
