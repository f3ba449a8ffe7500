/**
 * Replaces `~`, `${NAME}` and `$NAME` in settings. People write them out of habit, but no shell reads a file of settings,
 * the environment of a container, or `--flag=~/data`.
 */
import { existsSync } from 'node:fs';
import { homedir } from 'node:os';
import { isProblem, type Problem } from '../../core/protocol/problem.ts';

export type Environment = Readonly<Record<string, string | undefined>>;

/** A reference in braces or parentheses, also an unfinished one, or a bare name. */
const IN_PATH = /\$(?:\{[^}]*\}?|\(\w+\)|[A-Za-z_]\w*)/g;
/** A password may have a `$`, so a bare name counts only in capitals and as a whole part of the text. */
const IN_TEXT = /\$\{[^}]*\}|\$\([A-Z_][A-Z\d_]*\)|(?<=^|[=:/@,+\s.-])\$[A-Z_][A-Z\d_]+(?=$|[/:@&?,+\s.-])/g;
/** The options of an exporter of the user may be templates, such as `${type}`. */
const IN_TEMPLATE = new RegExp(`(?!\\$\\{[A-Za-z\\d_.]*[a-z][^}]*\\})(?:${IN_TEXT.source})`, 'g');
const NAME = /^\$(?:\{([A-Za-z_]\w*)\}|(\w+))$/;
/** Where an exporter has a path: as its module, or in an option of those that come with the broker. */
const HOME_IN_EXPORTER = /(?<=(?:^|,)\s*[\w-]+:|[?&](?:folder|ca|cert|key|sslrootcert|sslcert|sslkey)=)~(?=[/\\&]|$)/g;

/** Returns a text with the values of its environment variables. A problem completes the sentence "The setting ...". */
export function expandText(text: string, environment: Environment): string | Problem {
  return withVariables(text, IN_TEXT, environment, true);
}

/** The same for the values of `--exporter`, which also have paths. */
export function expandExporter(text: string, environment: Environment): string | Problem {
  const expanded = withVariables(text, IN_TEMPLATE, environment, true);
  return isProblem(expanded) ? expanded : expanded.replace(HOME_IN_EXPORTER, () => homeOf(environment));
}

/** The same for a path, which may begin with `~`. `exists` says whether a path is there as it is written. */
export function expandPath(path: string, environment: Environment, exists: (path: string) => boolean = existsSync): string | Problem {
  if (/^\[.*\]$/.test(path)) return { problem: 'is a list: name one path' };
  if (/^%\w+%/.test(path) && !exists(path)) return { problem: `has ${/^%\w+%/.exec(path)?.[0]}, which is not replaced: write \${NAME}` };
  // An empty variable would turn ${ROOT}/data into /data.
  const expanded = withVariables(path, IN_PATH, environment, false);
  if (isProblem(expanded)) return !path.includes('${') && exists(path) ? path : expanded;
  if (/^~[^/\\]/.test(expanded)) return { problem: 'names the home of another user: write the whole path' };
  const whole = expanded.replace(/^~/, () => homeOf(environment));
  // A broker that went on with the other folder would start without its data.
  if (whole !== path && exists(path))
    return { problem: `means ${whole}, but '${path}' also exists under that very name: move it, and write the path in full` };
  return whole;
}

/** Throws if a secret is only an unexpanded `${NAME}`: its file was meant to be filled in, and everybody can guess it. */
export function refuseReference(secret: string, file: string): void {
  if (/^\$(\{[^}]+\}|\(?[A-Z_][A-Z\d_]+\)?)$/.test(secret))
    throw new Error(`${file} holds ${secret}, but variables are not replaced in this file: write the secret itself`);
}

function withVariables(text: string, references: RegExp, environment: Environment, mayBeEmpty: boolean): string | Problem {
  let problem: string | undefined;
  const expanded = text.replace(references, (reference) => {
    const [, braced, name = braced] = NAME.exec(reference) ?? [];
    const value = name !== undefined && Object.hasOwn(environment, name) ? environment[name] : undefined;
    if (name === undefined) problem ??= 'has a $ in a form that is not replaced: write ${NAME}, without a default';
    else if (value === undefined || (value === '' && !mayBeEmpty))
      problem ??= `needs the environment variable ${name}, which is ${value === '' ? 'empty' : 'not set'}: set it, or write the value`;
    return value ?? '';
  });
  return problem === undefined ? expanded : { problem };
}

function homeOf(environment: Environment): string {
  return environment['HOME'] || homedir();
}
