/** A fleet of engines, with the calls that tests of schedules need. For tests only. */
import { between, file, serviceTask } from '../../model/testing/bpmn-xml.ts';
import { verdictOf } from '../../protocol/claim.ts';
import type { CommandIntent } from '../../protocol/command-intents.ts';
import { clusterOfKey } from '../../protocol/key.ts';
import type { AnyRecord } from '../../protocol/record.ts';
import { formerOwnersOf, ownerOf } from '../../protocol/routing-key-owner.ts';
import {
  type ScheduleAnswer,
  type ScheduleSettings,
  type ScheduleValue,
  scheduleRoutingKey,
  scheduleSettings,
} from '../../protocol/values/schedule.ts';
import { MovingFleet } from './moving-fleet.suite.ts';

export const MINUTE_MS = 60_000;
/** The process `process`, which waits for a job, and the process `instant`, which ends at once. */
const MODELS = [
  file(between('work', serviceTask('work'))),
  file(between('step', '<bpmn:task id="step" />')).replace('id="process"', 'id="instant"'),
];

export class SchedulingFleet extends MovingFleet {
  constructor(partitionCounts: readonly number[] = [1], models: readonly string[] = []) {
    super(partitionCounts, [...MODELS, ...models]);
    this.pass(1);
  }

  /** Lets cluster 0 decide about definitions. */
  becomeHome(): void {
    this.list = { ...this.list, homeId: 0 };
    this.change({});
  }

  /** Gives a command as a proxy does. Returns the answer, or the type and the text of the rejection. */
  give(intent: CommandIntent<'SCHEDULE'>, members: Partial<ScheduleValue> = {}): ScheduleAnswer | string {
    const asked = { scheduleId: 's', ...members, era: this.list.era };
    const routingKey = scheduleRoutingKey(asked.scheduleId);
    let answer: AnyRecord | undefined;
    for (const id of formerOwnersOf(this.list, routingKey)) {
      const former = this.submit(id, 'SCHEDULE', intent, { ...asked, claim: 'IF_HELD' });
      if (verdictOf(former?.typedReason) !== 'notHeld') answer ??= former;
    }
    answer ??= this.submit(ownerOf(this.list, routingKey), 'SCHEDULE', intent, { ...asked, claim: 'AS_OWNER' });
    if (answer?.recordType === 'EVENT' && answer.valueType === 'SCHEDULE') return answer.value.answer;
    return `${answer?.rejectionType}: ${answer?.rejectionReason}`;
  }

  /** By default, it starts `process` every minute. */
  set(settings: Partial<ScheduleSettings> = {}, members: Partial<ScheduleValue> = {}): ScheduleAnswer | string {
    const everyMs = settings.cron === undefined ? MINUTE_MS : 0;
    return this.give('SET', { settings: scheduleSettings.complete({ processId: 'process', everyMs, ...settings }), ...members });
  }

  view(scheduleId = 's'): ScheduleAnswer['view'] {
    const answer = this.give('GET', { scheduleId });
    if (typeof answer === 'string') throw new Error(answer);
    return answer.view;
  }

  /** Sets the clock, as after an outage, and does what is due. */
  jumpTo(minutes: number): void {
    this.nowMs = minutes * MINUTE_MS - 1_000;
    this.pass(1);
  }

  /** Stops at each minute until then. */
  runTo(minutes: number): void {
    for (let next = Math.floor(this.nowMs / MINUTE_MS) + 1; next <= minutes; next++) this.jumpTo(next);
  }

  /** The `scheduledAt` of all runs, in minutes since 1970. */
  started(): number[] {
    const times = this.events('VARIABLE', 'CREATED').filter(({ value }) => value.name === 'scheduledAt');
    return times.map(({ value }) => Date.parse(JSON.parse(value.value) as string) / MINUTE_MS);
  }

  /** Completes the open jobs. */
  finish(): void {
    for (const key of this.keysIn('jobs')) this.to(key, 'JOB', 'COMPLETE');
    this.pass(1);
  }

  /** The id of the cluster of each schedule. */
  clusters(): number[] {
    return this.keysIn('schedules').map(clusterOfKey);
  }
}
