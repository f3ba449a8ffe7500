/**
 * Helpers of `runHandler` with a codec. A test supplies plain values, which may contain binary data that JSON cannot hold. These functions
 * convert them to the codec's JSON-safe ("packed") form, as the handler would get them from a broker.
 */
import type { JobCodec } from '@millrace/client';
import { parseJson, stringifyJson } from '@millrace/client/internal';
import { BpmnError } from '../job/errors.ts';
import type { Variables } from '../job/job.ts';
import type { StepAnswers } from './memory-journal.ts';

/** The variables after a round trip through JSON, as a broker would return them. */
export function sent(variables: unknown): Variables {
  return parseJson(stringifyJson(variables) ?? '{}') as Variables;
}

export function packed(variables: object, codec: JobCodec): Variables {
  return sent(codec.pack(variables));
}

export function packedAnswers(answers: StepAnswers, codec: JobCodec): StepAnswers {
  const { onWait, onCall } = answers;
  const packing = async (answer: () => object | undefined | Promise<object | undefined>): Promise<object | undefined> => {
    try {
      const variables = await answer();
      return variables && packed(variables, codec);
    } catch (error) {
      if (!BpmnError.is(error) || !error.variables) throw error;
      throw new BpmnError(error.code, error.message, { variables: packed(error.variables, codec) });
    }
  };
  return {
    ...answers,
    mailbox: answers.mailbox?.map(({ name, data = {} }) => ({ name, data: packed(data, codec) })) ?? [],
    ...(onWait && { onWait: (wait) => packing(() => onWait(wait)) }),
    ...(onCall && {
      onCall: (call) => packing(async () => onCall({ ...call, variables: (await codec.open(call.variables)) as Variables })),
    }),
  };
}
