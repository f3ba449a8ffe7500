/**
 * Compiles a folder of the core with a fault put into its source: a simulator that does not find
 * what is known to be wrong proves nothing.
 */
import { mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath, pathToFileURL } from 'node:url';
import typescript from 'typescript';
import type { Bug } from './simulation.ts';

/** A fault: a piece of source and what stands there instead. */
export interface PlantedBug extends Bug {
  /** File of the folder. */
  readonly file: string;
  readonly from: string;
  readonly to: string;
}

const compilerOptions = {
  target: typescript.ScriptTarget.ESNext,
  module: typescript.ModuleKind.ESNext,
  verbatimModuleSyntax: true,
  rewriteRelativeImportExtensions: true,
};

const compiled = new Map<string, string>();
const loaded = new Map<PlantedBug, unknown>();

function compile(source: string): string {
  const known = compiled.get(source);
  if (known !== undefined) return known;
  const { outputText } = typescript.transpileModule(source, { compilerOptions });
  compiled.set(source, outputText);
  return outputText;
}

/**
 * The module `core/NAME/NAME.ts` with the fault in its folder. Throws when the source has changed
 * and the fault has no place any more.
 */
export async function loadPlantedCore<Module>(name: 'raft' | 'membership', bug: PlantedBug): Promise<Module> {
  if (loaded.has(bug)) return loaded.get(bug) as Module;
  const { file, from, to } = bug;
  const folder = fileURLToPath(new URL(`../../broker/src/core/${name}/`, import.meta.url));
  const target = mkdtempSync(join(tmpdir(), 'millrace-planted-'));
  writeFileSync(join(target, 'package.json'), '{ "type": "module" }');
  for (const entry of readdirSync(folder)) {
    if (!entry.endsWith('.ts') || entry.endsWith('.test.ts')) continue;
    let source = readFileSync(join(folder, entry), 'utf8');
    if (entry === file) {
      if (source.split(from).length !== 2)
        throw new Error(`Expected one place for the bug '${bug.name}' in ${file}, but '${from}' is not there once`);
      source = source.replace(from, () => to);
    }
    writeFileSync(join(target, entry.replace(/\.ts$/, '.js')), compile(source));
  }
  const module = (await import(/* @vite-ignore */ pathToFileURL(join(target, `${name}.js`)).href)) as Module;
  rmSync(target, { recursive: true });
  loaded.set(bug, module);
  return module;
}
