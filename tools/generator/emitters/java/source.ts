/** Names, Javadoc and the frame of a Java file. */
import type { Doc, OutputFile, WireName } from '../../model.ts';
import { camel, GENERATED, prefixed, respell } from '../../text.ts';

/** Keywords, the methods of Object, and the names that the generated code uses. */
const RESERVED = new Set(
  `abstract assert boolean break byte case catch char class const continue default do double else enum extends false final finally float
  for goto if implements import instanceof int interface long native new null package private protected public return short static
  strictfp super switch synchronized this throw throws transient true try void volatile while clone equals finalize getClass hashCode
  notify notifyAll toString dev`.split(/\s+/),
);
const IMPORTS = [
  'com.fasterxml.jackson.annotation.JsonAutoDetect',
  'com.fasterxml.jackson.annotation.JsonAutoDetect.Visibility',
  'com.google.protobuf.ByteString',
  'dev.millrace.ApiCalls',
  'dev.millrace.MillraceException',
  'dev.millrace.Payload',
  'java.time.Duration',
  'java.time.Instant',
  'java.util.Arrays',
  'java.util.Collection',
  'java.util.List',
  'java.util.Optional',
  'java.util.Set',
  'java.util.UUID',
  'java.util.function.Consumer',
  'java.util.stream.Stream',
];

export function memberName(name: string): string {
  if (name === 'wait') return 'waitTime';
  return RESERVED.has(camel(name)) ? `${camel(name)}Value` : camel(name);
}

/** What protoc puts after `get` and `set`. */
export function accessor({ wireName }: { readonly wireName: string }): string {
  const name = wireName.replace(/(?:^|_|(?<=\d))(\w)/g, (_, first: string) => first.toUpperCase());
  return name === 'Class' ? 'Class_' : name;
}

export function wireClass(name: WireName): string {
  return ['dev.millrace.contract', name.package === 'gateway_protocol' ? 'gateway' : 'v1', ...name.path].join('.');
}

export function javadoc(doc: Doc, ...tags: string[]): string[] {
  const escaped = respell(doc, memberName).map((line) =>
    line
      .replace(/[&<>@\\]|(?<=\*)\//g, (sign) => `&#${sign.charCodeAt(0)};`)
      .replace(/`([^`]+)`/g, (_, code: string) => (/[&{}]/.test(code) ? `<code>${code}</code>` : `{@code ${code}}`)),
  );
  const lines = [...escaped.map((line, at) => (line !== '' && escaped[at - 1] === '' ? `<p>${line}` : line)), ...tags];
  return lines.length <= 1 ? lines.map((line) => `/** ${line} */`) : ['/**', ...prefixed(' * ', lines), ' */'];
}

export function block(head: string, body: readonly string[]): string[] {
  return [`${head} {`, ...prefixed('  ', body), '}'];
}

/** Puts an empty line between members. */
export function spaced(members: readonly (readonly string[])[]): string[] {
  return members.filter((lines) => lines.length > 0).flatMap((lines, at) => (at === 0 ? lines : ['', ...lines]));
}

export function javaFile(name: string, lines: readonly string[], owner = 'dev.millrace.api'): OutputFile {
  const words = new Set(lines.filter((line) => !/^ *\/?\*(?! @throws)/.test(line)).flatMap((line) => line.match(/\w+/g) ?? []));
  const imports = IMPORTS.filter((path) => words.has(path.replace(/.*\./, ''))).map((path) => `import ${path};`);
  const content = `${spaced([[`// ${GENERATED}`, `package ${owner};`], imports, lines]).join('\n')}\n`;
  return { path: `client/src/main/java/${owner.replaceAll('.', '/')}/${name}.java`, content };
}
