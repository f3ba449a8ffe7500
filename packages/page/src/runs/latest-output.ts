/**
 * The buffer of a run's latest output on the page: the items (*pieces*) that the handler of an enqueued job has emitted. When the handler's
 * code executes again, as after a failure, the broker discards the *part* of the output that the earlier try emitted, and those pieces are
 * dropped here.
 */

/** The most pieces that are kept, and the most characters in all of them. */
const PIECES_MAX = 2_000;
const CHARACTERS_MAX = 200_000;

export interface Piece {
  readonly name: string;
  readonly step: string | undefined;
  readonly execution: number;
  /**
   * The number of its part. Output that an older release has stored has none; such a piece is dropped when its step has output with a
   * higher `execution`.
   */
  readonly part?: number | undefined;
  /** If the output's only member is `text`, as with the tokens of an AI agent: that string. Otherwise the output as JSON. */
  readonly text: string;
  readonly isText: boolean;
}

export interface Output {
  readonly pieces: readonly Piece[];
  /** Earlier pieces were dropped for the limits. */
  readonly isCut: boolean;
}

export const NO_OUTPUT: Output = { pieces: [], isCut: false };

/** Adds the pieces, and drops the `discarded` parts. */
export function withPieces({ pieces, isCut }: Output, added: readonly Piece[], discarded: readonly number[] = []): Output {
  const all = [...pieces, ...added];
  const highest = new Map<Piece['step'], number>();
  for (const { step, execution } of all) highest.set(step, Math.max(execution, highest.get(step) ?? 0));
  const valid = all.filter(({ step, execution, part }) =>
    part === undefined ? execution === highest.get(step) : !discarded.includes(part),
  );
  let characters = 0;
  const dropped = valid.findLastIndex(({ text }, at) => valid.length - at > PIECES_MAX || (characters += text.length) > CHARACTERS_MAX);
  return { pieces: valid.slice(dropped + 1), isCut: isCut || dropped >= 0 };
}

/** Joins the neighbours of one step and name: texts as they are, and JSON line by line. */
export function joined(pieces: readonly Piece[]): readonly Piece[] {
  const blocks: Piece[] = [];
  for (const piece of pieces) {
    const last = blocks.at(-1);
    if (last?.name !== piece.name || last.step !== piece.step || last.isText !== piece.isText) blocks.push(piece);
    else blocks[blocks.length - 1] = { ...last, text: last.text + (piece.isText ? '' : '\n') + piece.text };
  }
  return blocks;
}
