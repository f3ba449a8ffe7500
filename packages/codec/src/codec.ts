/**
 * Makes the payload codec that a client and a worker take. It encrypts ("seals") chosen variables with a key for each subject, such as a
 * customer, and moves large values to an object store, so that the broker never sees them.
 */
import type { VariableCodec, Variables } from '@millrace/client';
import { wrapCommands } from './client-commands.ts';
import { INHERITED } from './envelope.ts';
import { offerRowSealer } from './row-sealers.ts';
import { Session } from './session.ts';
import { type CodecOptions, settingsOf } from './settings.ts';
import { StoreMarks } from './store-marks.ts';
import { openTexts } from './texts.ts';

/** Pass it as the option `codec` of `createClient` and `worker`. */
export interface Codec extends VariableCodec {
  /** Seals and stores variables that go to the broker in another way, such as by REST. Rejects with a `CodecError`. */
  encode(variables: object): Promise<object>;
  /** Opens and loads variables that have come in another way, such as from a search. Rejects with a `CodecError`. */
  decode(variables: object): Promise<Variables>;
}

/** What `createCodec` returns. It is apart from `Codec`, which programs may implement. */
export interface CodecWithTexts extends Codec {
  /** Opens what `encrypt.texts` has sealed in a text, such as the message of an incident. Rejects with a `CodecError`. */
  decodeText(text: string): Promise<string>;
}

/**
 * Creates a codec. Throws for options that cannot be used; the stores are not asked before the first value.
 * The outboxes of this process seal their rows with it.
 *
 * @example
 * const codec = createCodec({
 *   offload: { store: folderStore('/mnt/objects') },
 *   encrypt: { variables: ['iban'], subject: 'customerId', keys: folderKeys('/mnt/keys') },
 * });
 * const client = createClient({ codec });
 */
export function createCodec(options: CodecOptions = {}): CodecWithTexts {
  const settings = settingsOf(options);
  const marks = new StoreMarks(settings);
  offerRowSealer(settings);
  const open = (): Session => new Session(marks.settingsFor(), []);
  return {
    wrapClient: (client) => wrapCommands(client, (tenantId) => new Session(marks.settingsFor(tenantId, client), [])),
    openJob: (declared, tenantId, client) => new Session(marks.settingsFor(tenantId, client), declared),
    alsoFetched: settings.subjectName === undefined ? [] : [settings.subjectName, INHERITED],
    encode: async (variables) => settings.outsideMarks.offerToOutboxes(await open().encode(variables)),
    decode: (variables) => open().open(variables),
    decodeText: (text) => openTexts(settings, text),
  };
}
