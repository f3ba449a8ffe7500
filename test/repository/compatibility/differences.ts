/**
 * Differences between Zeebe 8.6 and Millrace that are on purpose, for the compatibility page. Kept
 * by hand; differences that scenarios or expressions show are kept beside those tests.
 */

/** A group of differences: its title, and rows of "Zeebe 8.6" and "Millrace". */
export interface DifferenceGroup {
  readonly title: string;
  readonly rows: readonly (readonly [zeebe: string, millrace: string])[];
}

/** In the order of the page. */
export const differenceGroups: readonly DifferenceGroup[] = [
  {
    title: 'Variables and calls',
    rows: [
      ['Accepts JSON with single quotes, a byte order mark or text after the value', 'Rejects it with INVALID_ARGUMENT'],
      ['Stores numbers as doubles: `1e2` becomes `100.0`', 'Keeps the text of numbers with all digits'],
      ['A request that cannot be decoded ends with UNKNOWN', 'INTERNAL, as gRPC defines it'],
      ['Rejects a record above 4 MB', 'The result of an expression can have 10 million characters as JSON. A larger one is an incident'],
    ],
  },
  {
    title: 'Deployment',
    rows: [
      ['Refuses what came after 8.6: ad-hoc sub-processes, conditional events, task listeners', 'Accepts and runs them'],
      ['Accepts a signal without a name, which nothing can catch', 'Refuses it'],
      ['Ignores a standard loop, `instantiate="true"` at a receive task, and a reference to an error that does not exist', 'Refuses them'],
      ['Accepts a sequence flow into or out of a sub-process and fails later', 'Refuses it'],
      [
        'Accepts sequence flows at an event sub-process, a throw event with two definitions or a terminate definition, a completion condition that is a string literal, and blank names',
        'Refuses them',
      ],
      ['Accepts a compensation boundary event that has a sequence flow but no handler', 'Refuses it'],
      [
        'Reads `bpmn:incoming` and `bpmn:outgoing`. Without them, many rules are not checked, and boundary events are refused',
        'Reads only `sourceRef` and `targetRef` of the flows',
      ],
      ['Two version tags at one process end with INTERNAL', 'The first one counts'],
      [
        'Checks the XML schema: an unknown attribute, another order of elements or `isExecutable="1"` is refused',
        'Checks only what the broker needs. `1` means true, as in the schema',
      ],
      ['An invalid expression in the type or retries of an execution listener, or in the id of a form, is an incident later', 'Refuses it'],
      ['Refuses some event definitions without an id', 'Event definitions need no id'],
    ],
  },
  {
    title: 'Execution',
    rows: [
      ['If several conditions are true, the last one in the file counts', 'The first one counts, as Zeebe documents it'],
      ['Looks for expired messages once a minute', 'Deletes a message when its time to live ends'],
      ['A job stream gets only new jobs', 'It gets waiting jobs first, the oldest one first'],
      [
        'A job that is lost on its way to a worker is locked until its timeout',
        'It becomes free at once, with all its retries. If nobody can know whether it arrived, it [waits for its lease](reference/failure-modes.md#workers-brokers-and-disks)',
      ],
      [
        'Each instance of a multi-instance activity writes the output collection',
        'With more than 100 instances, it is written at the end, or when an expression reads it',
      ],
      [
        'Deploying the same files again never creates a new version',
        'It does if a process uses `bindingType="deployment"` and its files came in several deployments. This resolves the incident of such a process',
      ],
      ['A timer cycle with a start date counts from the deployment', 'It counts from its start date'],
    ],
  },
  {
    title: 'Zeebe 8.6 bugs that Millrace does not have',
    rows: [
      ['If `CreateProcessInstanceWithResult` runs into its timeout, other calls end with ABORTED', 'Only this call ends'],
      ['An event sub-process directly inside another one hangs forever if one of them is interrupting', 'It completes'],
      ['A job may not time out a second time', 'It times out each time'],
      ['If a job stream names a variable twice in `fetchVariable`, it gets no jobs', 'The name counts once'],
      [
        'JSON with more than about 1,100 levels is accepted, and the poll for its job never ends',
        'More than 1,000 levels are rejected with INVALID_ARGUMENT',
      ],
      ['The largest timeouts and times to live overflow', 'They end at the largest possible date'],
      ['A number of retries above 32 bits overflows', 'It becomes the largest number of 32 bits'],
      ['A process that calls itself by an expression never stops', 'There is an incident after 20,000 nested calls'],
      ['A non-interrupting escalation event sub-process that throws its own code never stops', 'It does not catch its own escalation'],
      ['An inclusive join waits forever if an expected path ended elsewhere', 'It continues when that path has ended'],
      ['An error thrown by the job of a message throw event ends with INTERNAL', 'The process can catch it'],
    ],
  },
];
