/** The form of a user task, with the button that completes the task. */
import type { JSX } from 'preact';
import { useEffect, useMemo, useRef, useState } from 'preact/hooks';
import { completeUserTask } from '../actions.ts';
import { type FormVariables, formOf, type Item, variablesOf } from '../api.ts';
import { connection } from '../connection.ts';
import { t } from '../words.ts';
import { ActionButton } from './action-button.tsx';
import { withFiles } from './form-files.ts';
import {
  envelopesIn,
  formVariables,
  openingVariables,
  PartOfEnvelope,
  withOptionalEnvelopes,
  withOptionalPickers,
} from './form-variables.ts';
import { labelled } from './json.tsx';
import { StoredValues } from './unedited-values.ts';

type Task = Item<'userTasks'>;

type Variables = Readonly<Record<string, unknown>>;

interface FormAnswer {
  readonly data: Variables;
  /** Messages by the id of the field. */
  readonly errors: Readonly<Record<string, unknown>>;
  /** The chosen files, by the id that stands for them in `data`. */
  readonly files: ReadonlyMap<string, readonly File[]>;
}

/** What the page needs of the form library. */
interface Form {
  importSchema(schema: object, data: Variables): Promise<unknown>;
  submit(): FormAnswer;
  /** `changed` tells the data of the form, with the members that no field shows. */
  on(event: 'submit' | 'changed', listener: (answer: FormAnswer) => void): void;
  destroy(): void;
}

interface DeployedFormProps {
  readonly schema: object;
  readonly data: FormVariables;
  readonly isSending: boolean;
  complete(json: string | Promise<string>): void;
}

/** Lists the form's variables that it cannot show, because an SDK's payload codec has sealed (encrypted) them or stored them elsewhere. */
function Unreadable({ schema, variables }: { readonly schema: object; readonly variables: Variables }): JSX.Element | null {
  const words = new Set(JSON.stringify(schema).split(/[^\p{L}\p{N}_]+/u));
  const named = new Map(envelopesIn(variables).filter(([name]) => words.has(name)));
  if (named.size === 0) return null;
  const values = [...named].map(([name, value]) => `${name} ${labelled(JSON.stringify(value))}`).join(', ');
  return <p class="dim">{t('The form cannot show {values}. A field that you leave empty keeps its value.', { values })}</p>;
}

/** What a person does to change a field. */
const INPUT_EVENTS = ['pointerdown', 'keydown', 'input', 'change', 'click'] as const;

/** Scrolls to the first invalid field, which in a long form may be far above the button. */
function showFirstError(container: HTMLElement): void {
  const field = container.querySelector('.fjs-has-errors');
  field?.scrollIntoView({ block: 'center' });
  field?.querySelector<HTMLElement>('input, textarea')?.focus({ preventScroll: true });
}

function DeployedForm({ schema: deployed, data: { json, shared }, isSending, complete }: DeployedFormProps): JSX.Element {
  const container = useRef<HTMLDivElement>(null);
  const [form, setForm] = useState<Form>();
  const [partOf, setPartOf] = useState<string>();
  const values = useMemo(() => new StoredValues(deployed, json), [deployed]);
  const schema = useMemo(() => withOptionalPickers(deployed, values.shown), [deployed]);
  useEffect(() => {
    let opened: Form | undefined;
    let isOver = false;
    void import('./form-viewer.ts').then(async (viewer) => {
      const element = container.current;
      if (isOver || element === null) return;
      const before = openingVariables(values.shown);
      let [now, untouched]: [Variables, Variables | undefined] = [before, undefined];
      for (const name of INPUT_EVENTS) element.addEventListener(name, () => (untouched ??= structuredClone(now)), { capture: true });
      element.addEventListener('input', ({ target }) => {
        if (target instanceof HTMLInputElement && target.closest('.fjs-form-field-number')) values.noteTyped(target.value);
      });
      // While form-js debounces an input, any rendering puts the former value back into the field.
      const options = { container: element, debounce: false };
      opened = new viewer.Form(options) as unknown as Form;
      opened.on('changed', ({ data: changed }) => {
        now = changed;
      });
      // Some forms have a button of their own that sends them.
      opened.on('submit', ({ data: given, errors, files }) => {
        setPartOf(undefined);
        if (Object.keys(errors).length > 0) return void requestAnimationFrame(() => showFirstError(element));
        try {
          complete(withFiles(values.toJson(formVariables(given, before, now), now, untouched ?? now, shared), files));
        } catch (error) {
          if (!(error instanceof PartOfEnvelope)) throw error;
          setPartOf(error.variable);
        }
      });
      await opened.importSchema(withOptionalEnvelopes(schema, values.shown), before);
      setForm(opened);
    });
    return () => {
      isOver = true;
      opened?.destroy();
    };
  }, [schema]);
  return (
    <>
      <Unreadable schema={schema} variables={values.shown} />
      <div ref={container} class="deployed-form" />
      {partOf !== undefined && (
        <p class="bad" role="alert">
          {t('{name} is sealed or stored, so a form cannot change a part of it. Leave its fields empty.', { name: partOf })}
        </p>
      )}
      <p>
        <ActionButton allowed class="main" disabled={form === undefined || isSending} onClick={() => form?.submit()}>
          {t('Complete')}
        </ActionButton>
      </p>
    </>
  );
}

export type FormlessProps = Omit<DeployedFormProps, 'schema'>;

function JsonForm({ isSending, complete }: FormlessProps): JSX.Element {
  const [json, setJson] = useState('{}');
  return (
    <form
      class="json-form"
      onSubmit={(event) => {
        event.preventDefault();
        complete(json);
      }}
    >
      <label class="field">
        {t('Variables as JSON: they become variables of the instance')}
        <textarea rows={4} spellcheck={false} value={json} onInput={({ currentTarget }) => setJson(currentTarget.value)} />
      </label>
      <p>
        <ActionButton allowed type="submit" class="main" disabled={isSending}>
          {t('Complete')}
        </ActionButton>
      </p>
    </form>
  );
}

interface TaskFormProps {
  readonly task: Task;
  /** The form stays, so that nothing typed is lost, but cannot be sent. */
  readonly isSuspended?: boolean;
  readonly onCompleted?: () => void;
  /** What completes a task that has no form. Default: a field for JSON. */
  readonly Formless?: (props: FormlessProps) => JSX.Element;
}

/**
 * The form is loaded once: what the reader has typed must not change by itself. Without a connection it is loaded when
 * there is one again.
 */
export function TaskForm({ task: { userTaskKey }, isSuspended = false, onCompleted, Formless = JsonForm }: TaskFormProps): JSX.Element {
  const [form, setForm] = useState<{ readonly schema: object | undefined; readonly data: FormVariables }>();
  const [problem, setProblem] = useState<string>();
  const [isSending, setSending] = useState(false);
  const { isLost } = connection.value;
  useEffect(() => {
    if (form !== undefined || isLost) return;
    setProblem(undefined);
    Promise.all([formOf(userTaskKey), variablesOf(userTaskKey)])
      .then(([schema, data]) => setForm((before) => before ?? { schema, data }))
      .catch((error: unknown) => setProblem(String((error as Error).message)));
  }, [userTaskKey, isLost]);
  const complete = (json: string | Promise<string>): void => {
    setSending(true);
    setProblem(undefined);
    Promise.resolve(json)
      .then((variables) => completeUserTask(userTaskKey, variables))
      .then(onCompleted)
      .catch((error: unknown) => setProblem(String((error as Error).message)))
      .finally(() => setSending(false));
  };
  return (
    <>
      {form?.schema !== undefined && (
        <DeployedForm schema={form.schema} data={form.data} isSending={isSending || isSuspended} complete={complete} />
      )}
      {form !== undefined && form.schema === undefined && (
        <Formless data={form.data} isSending={isSending || isSuspended} complete={complete} />
      )}
      {problem !== undefined && (
        <p class="bad" role="alert">
          {problem}
        </p>
      )}
    </>
  );
}
