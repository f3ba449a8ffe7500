/**
 * Resolves `eventsource-parser`, which the AI SDK imports, to its build. It has an export condition `source` like our packages,
 * and Node strips no types below `node_modules`.
 */
import { registerHooks } from 'node:module';

registerHooks({
  resolve: (specifier, context, next) =>
    specifier.startsWith('eventsource-parser')
      ? next(specifier, { ...context, conditions: context.conditions.filter((condition) => condition !== 'source') })
      : next(specifier, context),
});
