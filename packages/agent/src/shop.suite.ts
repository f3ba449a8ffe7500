/** A shop's agent on a real broker, for the tests of this package. */
import type { RunningWorker } from '@millrace/worker';
import { createTestBroker, type InstanceHistory, type TestBroker } from '@millrace/worker/testing';
import { afterAll, afterEach, beforeAll } from 'vitest';
import type { AgentHandler } from './agent.ts';
import type { AgentContext } from './conversation.ts';

export const COLLECTION =
  '<zeebe:adHoc outputCollection="toolCallResults" outputElement="={id: toolCall._meta.id, content: toolCallResult}" />';

/** Input mappings, from their targets and FEEL expressions. */
export function inputs(sources: Readonly<Record<string, string>>): string {
  return Object.entries(sources)
    .map(([target, source]) => `<zeebe:input source='=${source}' target="${target}" />`)
    .join('');
}

const task = (id: string, mappings: string) => `<serviceTask id="${id}"><documentation>About ${id}</documentation><extensionElements>
  <zeebe:taskDefinition type="${id}" /><zeebe:ioMapping>${mappings}</zeebe:ioMapping></extensionElements></serviceTask>`;

/** Parts of the diagram that a test replaces. */
export interface Parts {
  readonly collection?: string;
  readonly mappings?: string;
  readonly headers?: string;
  readonly elements?: string;
  /** The boundary event catches only another error. */
  readonly uncaught?: boolean;
  /** The agent runs a second time. */
  readonly twice?: boolean;
}

function diagram({ collection = COLLECTION, mappings = '', headers = '', elements = '', twice = false, uncaught = false }: Parts): string {
  return `<definitions xmlns="http://www.omg.org/spec/BPMN/20100524/MODEL" xmlns:zeebe="http://camunda.org/schema/zeebe/1.0" targetNamespace="t">
  <message id="news" name="news"><extensionElements><zeebe:subscription correlationKey='="shop"' /></extensionElements></message>
  <error id="other" errorCode="OTHER" />
  <process id="shop" isExecutable="true">
    <startEvent id="start" /><sequenceFlow id="f1" sourceRef="start" targetRef="agent" />
    <adHocSubProcess id="agent">
      <extensionElements>
        <zeebe:taskDefinition type="agent" />${collection}<zeebe:taskHeaders>${headers}</zeebe:taskHeaders>
        <zeebe:ioMapping>${mappings}<zeebe:output source="=agent" target="agent" />
          <zeebe:output source="=if runs = null then 1 else runs + 1" target="runs" /></zeebe:ioMapping>
      </extensionElements>
      ${task('find', inputs({ order: 'fromAi(toolCall.order, "Its number")' }))}
      ${task('refund', inputs({ amount: 'fromAi(toolCall.amount, "Euros", "number", {minimum: 0})', note: 'fromAi(value: toolCall.note, options: {required: false})' }))}
      <userTask id="ask.person" name="Ask"><extensionElements><zeebe:userTask /></extensionElements></userTask>
      <sequenceFlow id="f2" sourceRef="ask.person" targetRef="pay" />${task('pay', '')}
      <subProcess id="on-news" triggeredByEvent="true">
        <startEvent id="told" isInterrupting="false"><messageEventDefinition messageRef="news" /></startEvent>
      </subProcess>${elements}
    </adHocSubProcess>
    <sequenceFlow id="f3" sourceRef="agent" targetRef="more" /><exclusiveGateway id="more" default="f4" />
    <sequenceFlow id="f4" sourceRef="more" targetRef="answered" /><endEvent id="answered" />
    <sequenceFlow id="f5" sourceRef="more" targetRef="agent"><conditionExpression>=${twice} and runs = 1</conditionExpression></sequenceFlow>
    <boundaryEvent id="gave-up" attachedToRef="agent"><extensionElements>
      <zeebe:ioMapping><zeebe:output source="=agent" target="agent" /></zeebe:ioMapping></extensionElements><errorEventDefinition ${uncaught ? 'errorRef="other"' : ''} /></boundaryEvent>
    <sequenceFlow id="f6" sourceRef="gave-up" targetRef="unanswered" /><endEvent id="unanswered" />
  </process></definitions>`;
}

/** An instance of the shop's process. */
export interface Run {
  readonly key: string;
  /** Jobs of tools in the order in which they ran, as "type argument". */
  readonly ran: readonly string[];
  /** Waits until the broker is idle. */
  history(): Promise<InstanceHistory>;
  /** The last `agentContext` that was stored. */
  context(): Promise<AgentContext>;
}

export interface Shop {
  broker(): TestBroker;
  start(handler: AgentHandler, parts?: Parts, found?: unknown): Promise<Run>;
}

/** Registers the hooks that start and stop the broker. */
export function useShop(): Shop {
  let broker: TestBroker;
  let started: { readonly key: string; readonly worker: RunningWorker }[] = [];
  beforeAll(async () => {
    broker = await createTestBroker({ timeout: '30s' });
  });
  afterEach(async () => {
    for (const { key, worker } of started) {
      if ((await broker.history(key)).elements[0]?.state === 'active') await broker.client.cancelInstance({ processInstanceKey: key });
      await worker.drain({ deadline: '1s' });
    }
    started = [];
  });
  afterAll(() => broker.close());
  return {
    broker: () => broker,
    async start(handler, parts = {}, found = { price: 24 }) {
      const ran: string[] = [];
      const tool = (toolCallResult: unknown, argument: string) => (job: { type: string; variables: Readonly<Record<string, unknown>> }) => {
        ran.push(`${job.type} ${String(job.variables[argument])}`);
        return { toolCallResult };
      };
      await broker.client.deploy({ name: 'shop.bpmn', content: diagram(parts) });
      const worker = broker
        .worker()
        .task('agent', handler)
        .task('find', tool(found, 'order'))
        .task('refund', tool('refunded', 'amount'))
        .task('pay', tool('paid', 'approved'))
        .run();
      const { processInstanceKey: key } = await broker.client.createInstance({ processId: 'shop', variables: { prompt: 'Help!' } });
      started.push({ key, worker });
      const history = () => broker.untilIdle().then(() => broker.history(key));
      const context = async () => {
        await history();
        const last = (await broker.records()).findLast(({ value }) => value['name'] === 'agentContext');
        return JSON.parse(String(last?.value['value'])) as AgentContext;
      };
      return { key, ran, history, context };
    },
  };
}
