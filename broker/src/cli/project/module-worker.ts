/** A program that imports the modules named by its arguments, and sends the processes that they export to its parent. */
import { pathToFileURL } from 'node:url';
import type { Resource } from './process-modules.ts';

/** What is used here of a definition of @millrace/bpmn. */
interface Definition {
  toResources(): Promise<readonly Resource[]>;
}

const isDefinition = (value: unknown): value is Definition => typeof (value as Partial<Definition> | null)?.toResources === 'function';

async function load(paths: readonly string[]): Promise<object> {
  const resources = new Map<string, Resource>();
  for (const path of paths) {
    try {
      const exported: Record<string, unknown> = await import(pathToFileURL(path).href);
      // The exports of a CommonJS module are in its default export.
      const definitions = [...Object.values(exported), ...Object.values(exported['default'] ?? {})].filter(isDefinition);
      if (definitions.length === 0) throw new Error('Expected it to export a result of defineProcess, but it exports none');
      for (const resource of (await Promise.all(definitions.map((one) => one.toResources()))).flat()) {
        if ((resources.get(resource.name) ?? resource).content !== resource.content)
          throw new Error(`Expected one definition for ${resource.name}, but there are two. Change a process id`);
        resources.set(resource.name, resource);
      }
    } catch (error) {
      return { problem: `${path}: ${error instanceof Error ? error.message : String(error)}` };
    }
  }
  return { resources: [...resources.values()] };
}

const answer = await load(process.argv.slice(2));
// A module may have left a timer or a connection open.
process.send?.(answer, undefined, {}, () => process.exit(0));
