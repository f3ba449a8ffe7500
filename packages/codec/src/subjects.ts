/**
 * Decides which members the codec encrypts ("seals"), and with the key of which "subject": the owner of the data, such as a customer. The
 * subject is normally the value of a configured variable, such as `customerId`. See "The subject" in docs/reference/codec-format.md.
 */
import { INHERITED, isSubject, MEMBER, type Members } from './envelope.ts';
import { CodecError } from './errors.ts';
import { isMembers } from './pack.ts';
import { Secrets } from './secrets.ts';
import type { Settings } from './settings.ts';
import { warnOnce } from './warning.ts';

/** Remembers the sealed values with which one job has arrived, so that its results are sealed alike. Outside of a job it stays empty. */
export class Subjects {
  readonly #settings: Settings;
  readonly #arrived = new Map<string, Set<string>>();
  /** The value of the job's subject variable. */
  ofJob: unknown;
  readonly secrets = new Secrets();

  constructor(settings: Settings) {
    this.#settings = settings;
  }

  /** Notes a sealed value of the job. One without a name is the result of a step. */
  arrived(name: string, subject: string): void {
    this.#arrived.set(name.toLowerCase(), (this.#arrived.get(name.toLowerCase()) ?? new Set<string>()).add(subject));
  }

  /**
   * The subject of one iteration of a multi-instance activity, which also sees the list with the subjects of all other iterations. It is
   * the subject that the top-level variables name, if there is exactly one. `variables` are still encoded.
   */
  ofPass(variables: object): string | undefined {
    const { subjectName } = this.#settings;
    if (subjectName === undefined || !Object.hasOwn(variables, 'loopCounter')) return undefined;
    const named = (Object.values(variables) as (Members | null)[]).map(
      (value) => (value?.[MEMBER] as Members | undefined)?.['subject'] ?? value?.[subjectName],
    );
    return onlyOf(new Set(named.map(subjectText).filter(isSubject)));
  }

  /** The subject that a caller has passed on. It counts for a job without sealed values. */
  inherited(variables: object): unknown {
    return this.#arrived.size === 0 ? ((variables as Members)[INHERITED] ?? undefined) : undefined;
  }

  isSealed(name: string): boolean {
    const folded = name.toLowerCase();
    return name !== this.#settings.subjectName && (this.#settings.sealedNames.has(folded) || (name !== '' && this.#arrived.has(folded)));
  }

  /** The subject of a sealed name. `nearest`: the value of the subject variable beside or around it. */
  of(name: string, nearest: unknown): string {
    const subject = this.#textOf(nearest) ?? onlyOf(this.#arrived.get(name.toLowerCase())) ?? this.only();
    if (subject !== undefined) return subject;
    const remedy = `Add the variable '${this.#settings.subjectName}' to the same variables`;
    throw new CodecError('no-subject', `Expected a subject whose key seals '${name}', but there is none. ${remedy}`);
  }

  /** The subject of the job, unless it has none or several. */
  only(): string | undefined {
    return this.#textOf(this.ofJob) ?? onlyOf(this.all());
  }

  /**
   * The subject for the result of a durable step, or for a message: the one that the result names, or else the job's. If the job has
   * several, the first is taken, because that is safer than no encryption.
   */
  ofStep(result?: unknown): string | undefined {
    const [only, own] = [this.only(), this.namedBy(result)];
    const ofJob = only ?? [...this.all()][0];
    if (ofJob !== only && own === undefined && result !== undefined) {
      const remedy = `Return an object with its '${this.#settings.subjectName}'`;
      warnOnce('MILLRACE_CODEC_UNCLEAR_SUBJECT', `The result of a step in a job for several subjects is sealed for the first. ${remedy}`);
    }
    return ofJob && (own ?? ofJob);
  }

  /** The subject that a job passes on to a job or process that it calls. An invalid one is left out, since the callee may need none. */
  ofCalls(): string | undefined {
    return this.ofJob === undefined || isSubject(subjectText(this.ofJob)) ? this.only() : undefined;
  }

  /** The valid subject variable of an object. */
  namedBy(value: unknown): string | undefined {
    const { subjectName } = this.#settings;
    const own = subjectName === undefined || !isMembers(value) ? undefined : subjectText(value[subjectName]);
    return isSubject(own) ? own : undefined;
  }

  /** The subjects of all sealed values that have arrived. */
  all(): ReadonlySet<string> {
    return new Set([...this.#arrived.values()].flatMap((subjects) => [...subjects]));
  }

  #textOf(value: unknown): string | undefined {
    if (value === undefined || value === null) return undefined;
    const text = subjectText(value);
    if (isSubject(text)) return text;
    throw new CodecError(
      'no-subject',
      `Expected the subject '${this.#settings.subjectName}' to be a whole number or a text of 1 to 256 bytes`,
    );
  }
}

function subjectText(value: unknown): unknown {
  return typeof value === 'bigint' || Number.isSafeInteger(value) ? (value as number).toString() : value;
}

function onlyOf(subjects: ReadonlySet<string> | undefined): string | undefined {
  return subjects?.size === 1 ? [...subjects][0] : undefined;
}
