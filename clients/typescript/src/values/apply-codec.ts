/** Applies the option `codec` to a client. */

import { MillraceError } from '../errors/errors.ts';
import type { VariableCodec, WrappableClient } from './codec.ts';

type Commands = WrappableClient & Required<Pick<WrappableClient, 'api' | 'runs'>>;

/** A codec of an earlier release leaves later calls as they are. These refuse variables, which they would send in plain text. */
export function applyCodec<C extends Commands>(client: C, codec: VariableCodec): C {
  const runs = { ...client.runs };
  const wrapped = codec.wrapClient({ ...client, runs, api: client.api.withCodec({ prepare: refuse, open: refuse }) });
  if (wrapped.runs === runs) runs.send = async () => refuse();
  return wrapped;
}

function refuse(): never {
  throw new MillraceError(
    'FAILED_PRECONDITION',
    'Expected a codec that supports this call: upgrade @millrace/codec to the version of the client',
  );
}
