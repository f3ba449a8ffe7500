/**
 * `node --import ./scripts/typescript.mjs FILE.ts` runs a TypeScript file. The hooks are a file of
 * their own, because Node runs them in another thread.
 */
import { register } from 'node:module';

// Vitest runs this file again for each test file of a process.
const REGISTERED = Symbol.for('millrace.typescript-hooks');
if (!(REGISTERED in globalThis)) register('./typescript-hooks.mjs', import.meta.url);
globalThis[REGISTERED] = true;
