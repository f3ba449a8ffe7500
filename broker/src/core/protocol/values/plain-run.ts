/** The two events of a plain run. `engine/runs/README.md` explains them. */
import { documentText, type Field, type FieldValue, int, key } from '../field.ts';
import { valueType } from '../value-type.ts';
import { job } from './job.ts';
import { processInstanceCreation } from './process-instance.ts';

export interface PlainJob extends FieldValue<typeof job.codec> {}
export interface PlainCreation extends FieldValue<typeof processInstanceCreation.codec> {}
const jobField: Field<PlainJob> = job.codec;
const creationField: Field<PlainCreation> = processInstanceCreation.codec;

/**
 * PLAIN_RUN: the start or the completion of a run as one event, whose key is that of the job. It stands for the events that
 * `expandRecord` returns, and takes as many positions of the log. Users see only those.
 */
export const plainRun = valueType({
  number: 248,
  level: 4,
  intents: { STARTED: 0, COMPLETED: 1 },
  fields: {
    /** As in JOB CREATED or JOB COMPLETED. */
    job: jobField,
    /** The following are of STARTED. */
    creation: creationField,
    /** Without white space or repeated names. Its members have the keys behind that of the instance; the creation has the next. */
    input: documentText(),
    inputCount: int(),
    /** Of COMPLETED: the variable with the result. -1: the result is empty. */
    resultKey: key(),
  },
});
