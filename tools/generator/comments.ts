/** Finds the comments of the contract, and rewrites what they say about the wire for users of typed calls. */
import type { DescEnum, DescEnumValue, DescField, DescFile, DescMessage, DescMethod, DescService } from '@bufbuild/protobuf';
import type { Doc } from './model.ts';

type Commented = DescService | DescMethod | DescMessage | DescField | DescEnum | DescEnumValue;

const LINE_COLUMNS_MAX = 100;
const LINE = new RegExp(`\\S.{0,${LINE_COLUMNS_MAX - 1}}(?= |$)|\\S+`, 'g');

/** Typed calls take objects, durations and times in place of texts and milliseconds. */
const REWRITES: readonly (readonly [RegExp, string])[] = [
  [/`(\w+)_ms`/g, '`$1`'],
  [/ Times are ms since the epoch\./g, ''],
  [/,( in)? (ms|milliseconds)( since (the epoch|1970))?(?=[.,;:]|$)/g, ''],
  [/^JSON text of an object/g, 'An object'],
  [/(the )?JSON text of an object/g, 'an object'],
  [/,? as JSON text/g, ''],
  [/(?<=: )JSON text of /g, ''],
  [/^JSON text of (the|its) /g, 'The '],
];

/** The comment before an element. `change` gets each paragraph as one line. */
export function docOf(element: Commented, change = (paragraph: string) => paragraph): Doc {
  const path = pathOf(element).join();
  const comment = fileOf(element).proto.sourceCodeInfo?.location.find((one) => one.path.join() === path)?.leadingComments ?? '';
  return comment
    .split(/\n\s*\n/)
    .map((paragraph) => REWRITES.reduce((text, [from, to]) => text.replace(from, to), paragraph.replace(/\s+/g, ' ').trim()))
    .flatMap((paragraph) => ['', ...(change(paragraph).match(LINE) ?? [])])
    .slice(1);
}

function fileOf(element: Commented): DescFile {
  return 'file' in element ? element.file : element.parent.file;
}

/** The numbers are those of the fields in descriptor.proto: see SourceCodeInfo there. */
function pathOf(element: Commented): readonly number[] {
  switch (element.kind) {
    case 'service':
      return [6, element.file.services.indexOf(element)];
    case 'rpc':
      return [...pathOf(element.parent), 2, element.parent.methods.indexOf(element)];
    case 'field':
      return [...pathOf(element.parent), 2, element.parent.proto.field.indexOf(element.proto)];
    case 'enum_value':
      return [...pathOf(element.parent), 2, element.parent.values.indexOf(element)];
    case 'message':
      if (element.parent === undefined) return [4, element.file.messages.indexOf(element)];
      return [...pathOf(element.parent), 3, element.parent.proto.nestedType.indexOf(element.proto)];
    case 'enum':
      if (element.parent === undefined) return [5, element.file.enums.indexOf(element)];
      return [...pathOf(element.parent), 4, element.parent.nestedEnums.indexOf(element)];
  }
}
