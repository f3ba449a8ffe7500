/**
 * `node --import ./tools/scripts/typescript.mjs FILE.ts` runs a TypeScript file. The hooks are a file of
 * their own, because Node 20 runs them in another thread.
 */
import module from 'node:module';

// Vitest runs this file again for each test file of a process.
const REGISTERED = Symbol.for('millrace.typescript-hooks');
if (!(REGISTERED in globalThis)) {
  // Hooks in the same thread take half the processor time.
  if (module.registerHooks) module.registerHooks(await import('./typescript-hooks.mjs'));
  else module.register('./typescript-hooks.mjs', import.meta.url);
}
globalThis[REGISTERED] = true;
