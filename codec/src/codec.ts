/** Makes the codec that a client and a worker take. */
import type { VariableCodec, Variables } from '@millrace/client';
import { wrapCommands } from './client-commands.ts';
import { Session } from './session.ts';
import { type CodecOptions, settingsOf } from './settings.ts';
import { StoreMarks } from './store-marks.ts';

/** Pass it as the option `codec` of `createClient` and `worker`. */
export interface Codec extends VariableCodec {
  /** Seals and stores variables that go to the broker in another way, such as by REST. Rejects with a `CodecError`. */
  encode(variables: object): Promise<object>;
  /** Opens and loads variables that have come in another way, such as from a search. Rejects with a `CodecError`. */
  decode(variables: object): Promise<Variables>;
}

/**
 * Creates a codec. Throws for options that cannot be used; the stores are not asked before the first value.
 *
 * @example
 * const codec = createCodec({
 *   offload: { store: folderStore('/mnt/objects') },
 *   encrypt: { variables: ['iban'], subject: 'customerId', keys: folderKeys('/mnt/keys') },
 * });
 * const client = createClient({ codec });
 */
export function createCodec(options: CodecOptions = {}): Codec {
  const settings = settingsOf(options);
  const marks = new StoreMarks(settings);
  const open = (): Session => new Session(marks.settingsFor(), []);
  return {
    alsoFetched: settings.subjectName === undefined ? [] : [settings.subjectName],
    wrapClient: (client) => wrapCommands(client, (tenantId) => new Session(marks.settingsFor(tenantId, client), [])),
    openJob: (declared, tenantId) => new Session(marks.settingsFor(tenantId), declared),
    encode: (variables) => open().encode(variables),
    decode: (variables) => open().open(variables),
  };
}
