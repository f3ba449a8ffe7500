/**
 * Lets grpc-js, which is CommonJS, load in an ES module that esbuild has bundled. There `require` is a stub that throws unless a
 * global of that name exists. Everywhere else `require` works or is absent, and nothing changes. The build copies this file, so it
 * must be valid JavaScript.
 */
try {
  if (typeof require === 'function') require('node:process');
} catch {
  const program = process.getBuiltinModule('node:path').resolve(process.argv[1] ?? 'main');
  globalThis.require ??= process.getBuiltinModule('node:module').createRequire(program);
}
