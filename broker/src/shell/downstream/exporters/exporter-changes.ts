/**
 * Pauses, resumes and drops exporters on all brokers. Otherwise the next leader of a partition would go on
 * with it.
 */

import { isProblem, type Problem } from '../../../core/protocol/problem.ts';
import type { Member } from '../../cluster/member.ts';
import type { ResponseOf } from '../../cluster/peers/requests.ts';
import type { Logger } from '../../platform/logger.ts';
import type { ExporterChange, Exporters } from './exporters.ts';

/** Longest wait for another broker, in milliseconds. To drop an exporter, that broker first waits for the exporter's current call. */
const ANSWER_MS_MAX = 10_000;

/** What the changes need of the broker. */
export interface ExporterChangesParts {
  readonly exporters: Exporters;
  readonly log: Logger;
  readonly member: Pick<Member, 'requests' | 'otherBrokers'>;
}

export class ExporterChanges {
  readonly #parts: ExporterChangesParts;

  constructor(parts: ExporterChangesParts) {
    this.#parts = parts;
    parts.member.requests.answer('exporter', (_from, change) => this.#changeHere(change));
  }

  /** Resolves with false if no broker has such an exporter, and with a problem if one of them does not answer. */
  async change(change: ExporterChange): Promise<boolean | Problem> {
    const { member } = this.#parts;
    const others = member.otherBrokers().filter(({ alive }) => alive);
    const answers = await Promise.all([
      this.#changeHere(change),
      ...others.map(async ({ nodeId }) => {
        const answer = await member.requests.ask(String(nodeId), 'exporter', change, ANSWER_MS_MAX);
        return isProblem(answer) ? { problem: `broker ${nodeId} did not answer, so repeat this: ${answer.problem}` } : answer;
      }),
    ]);
    return answers.find((answer) => isProblem(answer)) ?? answers.some((answer) => !isProblem(answer) && answer.isKnown);
  }

  async #changeHere({ name, action, caller }: ExporterChange): Promise<ResponseOf<'exporter'>> {
    const isKnown = await this.#parts.exporters.act(name, action);
    if (isKnown) this.#parts.log.info({ exporter: name, action, caller }, 'an operator has changed an exporter');
    return { isKnown };
  }
}

declare module '../../cluster/peers/requests.ts' {
  interface Exchanges {
    exporter: Exchange<ExporterChange, { readonly isKnown: boolean }>;
  }
}
