/** The gRPC service millrace.v1.Journal, with which a worker records the durable steps, sleeps, waits and calls of a job. */

import { encodeMessage } from '@millrace/proto/fast-writer';
import { JournalService, WriteJournalResponse } from '@millrace/proto/v1/journal';
import { journalCommand, writeJournal } from '../../gateway/service/commands/write-journal.ts';
import { service, unary } from '../grpc/service.ts';

/** The generated service, with a faster encoder: each step has a response. */
const definition = {
  writeJournal: {
    ...JournalService.writeJournal,
    responseSerialize: (response: WriteJournalResponse): Buffer => encodeMessage(WriteJournalResponse, response),
  },
};

export const journalService = service(definition, { writeJournal: { item: journalCommand, serve: unary(writeJournal) } });
