/** The conversations of an instance's agents: turns, tool calls with arguments and results, and tokens. */
import type { JSX } from 'preact';
import { type Call, partNamesOf, readTranscript, type Tokens, type Transcript, type Turn } from '../agent-transcript.ts';
import { search } from '../api.ts';
import type { Text } from '../chinese.ts';
import { useAnswer } from '../use-answer.ts';
import { t } from '../words.ts';
import type { Details } from './instance-data.ts';
import './agent-conversations.css';

/** The variable in which an agent keeps its conversation. */
const VARIABLE = 'agentContext';
/** Most conversations of one instance that are shown: the latest. Each may have a megabyte. */
const CONVERSATIONS_MAX = 10;
/** Longer texts are folded, in characters. */
const UNFOLDED_LENGTH_MAX = 600;
const PREVIEW_LENGTH = 160;

const SPEAKERS: Readonly<Record<Turn['speaker'], Text>> = {
  system: 'Instructions',
  user: 'Prompt',
  event: 'Event',
  correction: 'Sent back',
  assistant: 'Model',
};

function tokensText(tokens: Tokens | undefined): string {
  return tokens === undefined ? '' : t('{input} tokens in, {output} out', { ...tokens });
}

function Folded({ text }: { readonly text: string }): JSX.Element {
  if (text.length <= UNFOLDED_LENGTH_MAX) return <span>{text}</span>;
  return (
    <details>
      <summary>{text.slice(0, PREVIEW_LENGTH)}…</summary>
      {text}
    </details>
  );
}

function ToolCall({ call, isActive }: { readonly call: Call; readonly isActive: boolean }): JSX.Element {
  return (
    <div class={call.isError ? 'call refused' : 'call'}>
      <code>
        <b>{call.name}</b> <Folded text={call.arguments} />
      </code>
      {call.result === undefined ? (
        <div class="dim">{t(isActive ? 'Waits for the result' : 'Ended without a result')}</div>
      ) : (
        <div class={call.isError ? 'warning' : ''}>
          <span class="dim">{t(call.isError ? 'Error' : 'Result')} </span>
          <code>
            <Folded text={call.result} />
          </code>
        </div>
      )}
    </div>
  );
}

interface ConversationProps {
  readonly transcript: Transcript;
  readonly name: string;
  readonly isActive: boolean;
}

function Conversation({ transcript, name, isActive }: ConversationProps): JSX.Element {
  const { model, modelCalls, toolCalls, tokens, removedMessages, turns } = transcript;
  const totals = [model, t('Model calls: {modelCalls}, tool calls: {toolCalls}', { modelCalls, toolCalls }), tokensText(tokens)];
  return (
    <section class="card conversation">
      <h2>
        {t('Conversation of {element}', { element: name })} <span class="legend">{totals.filter(Boolean).join(' · ')}</span>
      </h2>
      {removedMessages > 0 && <p class="dim">{t('Earlier messages that are not kept: {n}', { n: removedMessages })}</p>}
      <ol>
        {turns.map((turn, index) => (
          <li key={index}>
            <div>
              <b>{t(SPEAKERS[turn.speaker])}</b>
              <div class="dim">{tokensText(turn.tokens)}</div>
            </div>
            <div class="said">
              {turn.reasoning !== '' && (
                <details class="dim">
                  <summary>{t('Reasoning')}</summary>
                  {turn.reasoning}
                </details>
              )}
              {turn.text !== '' && <Folded text={turn.text} />}
              {turn.failure !== '' && <div class="warning">{t('The provider ended this reply: {reason}', { reason: turn.failure })}</div>}
              {turn.calls.map((call, place) => (
                <ToolCall key={place} call={call} isActive={isActive} />
              ))}
            </div>
          </li>
        ))}
      </ol>
    </section>
  );
}

async function valuesOf(names: readonly string[], processInstanceKey: string, scopeKey: string): Promise<readonly string[]> {
  if (names.length === 0) return [];
  const filter = { processInstanceKey, scopeKey, name: { $in: names } };
  const { items } = await search('variables', { filter, page: { limit: names.length }, fullValues: true });
  return names.flatMap((name) => items.find((item) => item.name === name)?.value ?? []);
}

function Loaded({ details: { instance, elements } }: { readonly details: Details }): JSX.Element {
  const { processInstanceKey } = instance;
  const { value, problem } = useAnswer(processInstanceKey, async () => {
    const { items } = await search('variables', {
      filter: { processInstanceKey, name: VARIABLE },
      sort: [{ field: 'variableKey', order: 'DESC' }],
      page: { limit: CONVERSATIONS_MAX },
      fullValues: true,
    });
    const read = items.map(async ({ scopeKey, value: json }) => {
      const parts = await valuesOf(partNamesOf(json), processInstanceKey, scopeKey);
      return { scopeKey, transcript: readTranscript(json, parts, scopeKey) };
    });
    return (await Promise.all(read)).reverse();
  });
  return (
    <>
      {problem !== undefined && <p class="warning">{problem}</p>}
      {value?.map(({ scopeKey, transcript }) => {
        const element = elements.find(({ elementInstanceKey }) => elementInstanceKey === scopeKey);
        const about = { name: element?.elementName ?? scopeKey, isActive: element?.state === 'ACTIVE' };
        return transcript && <Conversation key={scopeKey} transcript={transcript} {...about} />;
      })}
    </>
  );
}

/** Shows nothing, and asks nothing, for an instance without an agent. */
export function AgentConversations({ details }: { readonly details: Details }): JSX.Element | null {
  return details.variables.some(({ name }) => name === VARIABLE) ? <Loaded details={details} /> : null;
}
