/**
 * The page's modal dialog, which asks for confirmation before an action: it says what will happen, and takes the values and the name of the
 * person who acts.
 */
import { signal } from '@preact/signals';
import type { ComponentChildren, JSX } from 'preact';
import { useEffect, useRef, useState } from 'preact/hooks';
import { person, setName } from '../person.ts';
import { t } from '../words.ts';
import { ActionButton } from './action-button.tsx';

/** The given values by the name of their field. */
export type Values = Readonly<Record<string, string | undefined>>;

/** One value that the reader gives. */
export interface Field {
  readonly name: string;
  readonly label: string;
  readonly value?: string;
  /** Whether it is JSON, in several lines. */
  readonly isJson?: boolean;
  readonly isRequired?: boolean;
  /** The possible values, if there is a choice. */
  readonly options?: readonly { readonly value: string; readonly label: string }[];
}

interface Question {
  readonly title: string;
  /** What will happen. */
  readonly preview?: ComponentChildren;
  readonly fields?: readonly Field[];
  /** Further fields. */
  readonly children?: ComponentChildren;
  /** The label of the button that confirms. Absent: the dialog only informs. */
  readonly button?: string;
  /** Carries out the action. If it fails, the dialog stays open and shows the error. */
  run?(values: Values): Promise<void> | void;
}

const question = signal<Question | undefined>(undefined);

/** Opens the dialog. */
export function ask(about: Question): void {
  question.value = about;
}

/** Shows the error of an action that has no dialog of its own. */
export function attempt(action: Promise<unknown>): void {
  action.catch((error: unknown) => ask({ title: t('The action failed'), preview: String((error as Error).message) }));
}

export function Dialog(): JSX.Element | null {
  return question.value === undefined ? null : <OpenDialog key={question.value.title} about={question.value} />;
}

function Input({ field: { name, value = '', isJson = false, isRequired = false, options } }: { readonly field: Field }): JSX.Element {
  if (options !== undefined)
    return (
      <select name={name}>
        {options.map((option) => (
          <option key={option.value} value={option.value} selected={option.value === value}>
            {option.label}
          </option>
        ))}
      </select>
    );
  if (isJson) return <textarea name={name} rows={5} spellcheck={false} defaultValue={value} />;
  return <input type="text" name={name} defaultValue={value} required={isRequired} />;
}

/** Names the person who acts, so that others can see later who it was. */
function Name(): JSX.Element {
  const { name, isFixed } = person.value;
  if (isFixed) return <p class="dim">{t('It will be noted that {name} did this.', { name })}</p>;
  return (
    <label class="field">
      {t('Your name, so that others see who did this')}
      <input type="text" autocomplete="name" value={name} onChange={({ currentTarget }) => setName(currentTarget.value.trim())} />
    </label>
  );
}

function problemOf(error: unknown): string {
  return error instanceof SyntaxError ? t('This is not valid JSON: {why}', { why: error.message }) : String((error as Error).message);
}

function OpenDialog({ about }: { readonly about: Question }): JSX.Element {
  const element = useRef<HTMLDialogElement>(null);
  const [problem, setProblem] = useState<string>();
  const [isRunning, setRunning] = useState(false);
  useEffect(() => element.current?.showModal(), []);
  const submit = async (event: SubmitEvent): Promise<void> => {
    event.preventDefault();
    const given = Object.fromEntries(new FormData(event.currentTarget as HTMLFormElement)) as Values;
    setRunning(true);
    setProblem(undefined);
    try {
      await about.run?.(given);
      element.current?.close();
    } catch (error) {
      setProblem(problemOf(error));
      setRunning(false);
    }
  };
  return (
    <dialog
      ref={element}
      aria-labelledby="dialog-title"
      onClose={() => {
        // The action may have opened the next dialog already, which must stay.
        if (question.value === about) question.value = undefined;
      }}
    >
      <form onSubmit={(event) => void submit(event)}>
        <h2 id="dialog-title">{about.title}</h2>
        {about.preview !== undefined && <div class="preview">{about.preview}</div>}
        {(about.fields ?? []).map((field) => (
          <label key={field.name} class="field">
            {field.label}
            <Input field={field} />
          </label>
        ))}
        {about.children}
        {about.button !== undefined && <Name />}
        {problem !== undefined && (
          <p class="bad" role="alert">
            {problem}
          </p>
        )}
        <div class="row end">
          <button type="button" onClick={() => element.current?.close()}>
            {t('Close')}
          </button>
          {about.button !== undefined && (
            <ActionButton allowed type="submit" class="main" disabled={isRunning}>
              {about.button}
            </ActionButton>
          )}
        </div>
      </form>
    </dialog>
  );
}
