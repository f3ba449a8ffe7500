/** The decisions that an instance has evaluated, each with its table, its inputs and the rules that matched. */
import { Fragment, type JSX } from 'preact';
import { useEffect, useState } from 'preact/hooks';
import type { Value } from '../../../../broker/src/core/protocol/value-types.ts';
import { type Item, search } from '../api.ts';
import { type Column, type DecisionLogic, type DecisionTable, logicOf, type Rule } from '../decision-logic.ts';
import { useAnswer } from '../use-answer.ts';
import { clock, t } from '../words.ts';

type Decision = Item<'decisionInstances'>;
type Evaluated = Pick<Value<'DECISION_EVALUATION'>['evaluatedDecisions'][number], 'evaluatedInputs' | 'matchedRules'>;

/** Evaluations of one instance that are listed. */
const DECISIONS_MAX = 50;
/** Rules that are shown beside those that matched. */
const RULES_MAX = 100;
/** Numbers of matched rules, and characters of the result, in the line of a decision. */
const NUMBERS_MAX = 10;
const RESULT_LENGTH_MAX = 120;

function Head({ column: { label, source }, edge }: { readonly column: Column; readonly edge: boolean }): JSX.Element {
  return (
    <th scope="col" class={edge ? 'edge' : ''}>
      {label || t('Result')} {source !== label && <code class="dim">{source}</code>}
    </th>
  );
}

interface RuleProps {
  readonly rule: Rule;
  readonly match: Evaluated['matchedRules'][number] | undefined;
  readonly hasAnnotations: boolean;
}

function RuleRow({ rule: { number, tests, results, annotation }, match, hasAnnotations }: RuleProps): JSX.Element {
  return (
    <tr class={match === undefined ? '' : 'matched'}>
      <th scope="row">
        {number} {match !== undefined && `✓ ${t('matched')}`}
      </th>
      {tests.map((test, index) => (
        <td key={index} class={index === 0 ? 'edge' : ''}>
          <code>{test || '-'}</code>
        </td>
      ))}
      {results.map((result, index) => {
        const value = match?.evaluatedOutputs[index]?.outputValue ?? result;
        return (
          <td key={index} class={index === 0 ? 'edge' : ''}>
            <code>{value === result ? result : `${result} → ${value}`}</code>
          </td>
        );
      })}
      {hasAnnotations && <td class="edge">{annotation}</td>}
    </tr>
  );
}

function Table({ table, evaluatedInputs, matchedRules }: Evaluated & { readonly table: DecisionTable }): JSX.Element {
  const { hitPolicy, inputs, outputs, rules } = table;
  const matches = new Map(matchedRules.map((match) => [match.ruleIndex, match]));
  const shown = rules.filter(({ number }) => number <= RULES_MAX || matches.has(number));
  const hasAnnotations = shown.some(({ annotation }) => annotation !== '');
  return (
    <div class="scrolls" tabIndex={0}>
      <table class="rules">
        <caption>{t('Hit policy: {policy}', { policy: hitPolicy })}</caption>
        <thead>
          <tr>
            <th scope="col">{t('Rule')}</th>
            {[inputs, outputs].map((side) => side.map((column, index) => <Head key={index} column={column} edge={index === 0} />))}
            {hasAnnotations && <th class="edge">{t('Annotation')}</th>}
          </tr>
        </thead>
        <tbody>
          {inputs.length > 0 && (
            <tr class="given">
              <th scope="row">{t('Inputs')}</th>
              {inputs.map((_, index) => (
                <td key={index} class={index === 0 ? 'edge' : ''}>
                  {evaluatedInputs[index] === undefined ? t('not evaluated') : <code>{evaluatedInputs[index].inputValue}</code>}
                </td>
              ))}
              <td class="edge" colSpan={outputs.length + Number(hasAnnotations)} />
            </tr>
          )}
          {shown.map((rule) => (
            <RuleRow key={rule.number} rule={rule} match={matches.get(rule.number)} hasAnnotations={hasAnnotations} />
          ))}
        </tbody>
      </table>
      {shown.length < rules.length && (
        <p class="dim">{t('Rules that did not match and are not shown: {n}', { n: rules.length - shown.length })}</p>
      )}
    </div>
  );
}

/** Only the evaluated inputs, for a decision without a table, or whose DMN file cannot be loaded. */
function InputList({ evaluatedInputs }: Evaluated): JSX.Element {
  return (
    <dl>
      {evaluatedInputs.map(({ inputName, inputValue }, index) => (
        <Fragment key={index}>
          <dt>{inputName}</dt>
          <dd>
            <code>{inputValue}</code>
          </dd>
        </Fragment>
      ))}
    </dl>
  );
}

function Logic({ decision, ...evaluated }: Evaluated & { readonly decision: Decision }): JSX.Element {
  const { decisionRequirementsKey, decisionDefinitionId, evaluationFailure, result } = decision;
  const [logic, setLogic] = useState<DecisionLogic | Error>();
  useEffect(() => {
    logicOf(decisionRequirementsKey, decisionDefinitionId).then(setLogic, setLogic);
  }, [decisionRequirementsKey, decisionDefinitionId]);
  const { table, expression } = logic instanceof Error ? {} : (logic ?? {});
  return (
    <div class="logic">
      {evaluationFailure !== null && <p class="bad message">{evaluationFailure}</p>}
      {logic instanceof Error && <p class="dim">{t('The table cannot be shown: {why}', { why: logic.message })}</p>}
      {logic !== undefined && (table === undefined ? <InputList {...evaluated} /> : <Table table={table} {...evaluated} />)}
      {expression !== undefined && <pre tabIndex={0}>{expression}</pre>}
      {result.length > RESULT_LENGTH_MAX && (
        <pre tabIndex={0}>
          {t('Result')} {result}
        </pre>
      )}
    </div>
  );
}

function Outcome({ decision, matchedRules }: Pick<Evaluated, 'matchedRules'> & { readonly decision: Decision }): JSX.Element {
  const { state, decisionDefinitionType, result } = decision;
  if (state === 'FAILED') return <b class="bad">{t('failed')}</b>;
  const numbers = matchedRules.slice(0, NUMBERS_MAX).map(({ ruleIndex }) => ruleIndex);
  const rules = `${numbers.join(', ')}${matchedRules.length > NUMBERS_MAX ? ', …' : ''}`;
  return (
    <>
      {decisionDefinitionType === 'DECISION_TABLE' &&
        (rules === '' ? <b class="warning">{t('No rule matched')}</b> : <span>{t('Matched: rule {rules}', { rules })}</span>)}
      <span>
        {t('Result')} <code>{result.length > RESULT_LENGTH_MAX ? `${result.slice(0, RESULT_LENGTH_MAX)}…` : result}</code>
      </span>
    </>
  );
}

function OneDecision({ decision, opensAtFirst }: { readonly decision: Decision; readonly opensAtFirst: boolean }): JSX.Element {
  const [isOpen, setOpen] = useState(opensAtFirst);
  const evaluated = { evaluatedInputs: JSON.parse(decision.evaluatedInputs), matchedRules: JSON.parse(decision.matchedRules) } as Evaluated;
  return (
    <details class="decision" open={isOpen} onToggle={({ currentTarget }) => setOpen(currentTarget.open)}>
      <summary>
        <b>
          {decision.decisionDefinitionName || decision.decisionDefinitionId} v{decision.decisionDefinitionVersion}
        </b>
        <Outcome decision={decision} matchedRules={evaluated.matchedRules} />
        <span class="dim">{clock(decision.evaluationDate)}</span>
      </summary>
      {isOpen && <Logic decision={decision} {...evaluated} />}
    </details>
  );
}

interface DecisionsProps {
  readonly processInstanceKey: string;
  readonly opensLatest?: boolean;
}

/** The latest comes first. */
export function Decisions({ processInstanceKey, opensLatest = false }: DecisionsProps): JSX.Element | null {
  const { value } = useAnswer(processInstanceKey, () =>
    search('decisionInstances', {
      filter: { processInstanceKey },
      sort: [{ field: 'evaluationDate', order: 'DESC' }],
      page: { limit: DECISIONS_MAX },
    }),
  );
  if (value === undefined || value.items.length === 0) return null;
  const latest = value.items[0]?.decisionEvaluationKey;
  return (
    <section class="card">
      <h2>{t('Decisions')}</h2>
      {value.items.map((decision) => (
        <OneDecision
          key={decision.decisionEvaluationInstanceKey}
          decision={decision}
          opensAtFirst={opensLatest && decision.decisionEvaluationKey === latest}
        />
      ))}
      {value.totalItems > DECISIONS_MAX && (
        <p class="dim">{t('These are the latest {n} of {total}.', { n: DECISIONS_MAX, total: value.totalItems })}</p>
      )}
    </section>
  );
}
