/** Operaton, the open successor of Camunda 7, without a history: a process with one external task, driven by REST. */
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as wait } from 'node:timers/promises';
import { eventually, freePort, runProgram, stopProgram } from '../../features/exporters/target.ts';
import { fetchLibraries } from '../../support/maven-libraries.ts';
import { startPostgres } from '../../support/postgres-server.ts';
import { cpuMicros } from '../../support/process-usage.ts';
import type { ClosedLoop } from '../load/closed-loop.ts';
import { slotOf, slotPayload } from '../load/slot-payload.ts';
import { databaseSettings, type StartPeer, startEngine } from './peer.ts';
import { fetchedOnce, requireCommand } from './programs.ts';

const VERSION = '1.0.3';
const LIBRARIES = [
  `org.operaton.bpm.springboot:operaton-bpm-spring-boot-starter-rest:${VERSION}`,
  'org.springframework.boot:spring-boot-starter-web:3.5.10',
  'org.springframework.boot:spring-boot-starter-jdbc:3.5.10',
  'org.postgresql:postgresql:42.7.8',
];
const PROGRAM = `
@org.springframework.boot.autoconfigure.EnableAutoConfiguration
public class Main {
  public static void main(String[] flags) {
    org.springframework.boot.SpringApplication.run(Main.class, flags);
  }
}
`;
const MODEL = `<definitions xmlns="http://www.omg.org/spec/BPMN/20100524/MODEL" xmlns:operaton="http://operaton.org/schema/1.0/bpmn" targetNamespace="bench">
  <process id="one-task" isExecutable="true" operaton:historyTimeToLive="P1D">
    <startEvent id="start"/><sequenceFlow id="to-task" sourceRef="start" targetRef="task"/>
    <serviceTask id="task" operaton:type="external" operaton:topic="work"/>
    <sequenceFlow id="to-end" sourceRef="task" targetRef="end"/><endEvent id="end"/>
  </process>
</definitions>`;

const WORKERS = 2;
const TASKS_MAX = 128;
const LOCK_MS = 60_000;
/** The longest wait of a worker for tasks, milliseconds. */
const POLL_MS = 1_000;
/** Operaton answers 500 if two of its transactions met. Its own clients repeat such a call. */
const TRIES = 20;
const RETRY_MS = 10;

interface ExternalTask {
  readonly id: string;
  readonly variables: { readonly payload: { readonly value: string } };
}

const settingsOf = (port: number, databasePort: string): Readonly<Record<string, string | number | boolean>> => ({
  'server.address': '127.0.0.1',
  'server.port': port,
  'logging.level.root': 'warn',
  'spring.datasource.url': `jdbc:postgresql://127.0.0.1:${databasePort}/postgres`,
  'spring.datasource.username': 'test',
  'spring.datasource.hikari.maximum-pool-size': 32,
  'operaton.bpm.history-level': 'none',
  'operaton.bpm.metrics.enabled': false,
  'operaton.bpm.authorization.enabled': false,
  // It runs timers and the like, of which there are none.
  'operaton.bpm.job-execution.enabled': false,
});

/** Calls of the REST interface. */
class Rest {
  readonly #address: string;

  constructor(port: number) {
    this.#address = `http://127.0.0.1:${port}/engine-rest`;
  }

  async ready(): Promise<void> {
    if (!(await fetch(`${this.#address}/engine`)).ok) throw new Error('Expected an engine, but there is none yet');
  }

  async deploy(): Promise<void> {
    const body = new FormData();
    body.set('deployment-name', 'bench');
    body.set('one-task.bpmn', new Blob([MODEL]), 'one-task.bpmn');
    const answer = await fetch(`${this.#address}/deployment/create`, { method: 'POST', body });
    if (!answer.ok) throw new Error(`Expected Operaton to deploy the model, but it answered ${await answer.text()}`);
  }

  async post(path: string, content: unknown): Promise<unknown> {
    const request = { method: 'POST', headers: { 'content-type': 'application/json' }, body: JSON.stringify(content) };
    for (let left = TRIES; ; left--) {
      const answer = await fetch(`${this.#address}/${path}`, request);
      const text = await answer.text();
      if (answer.ok) return text === '' ? undefined : JSON.parse(text);
      if (left === 1) throw new Error(`Expected Operaton to accept ${path}, but it answered ${answer.status} ${text}`);
      await wait(RETRY_MS);
    }
  }
}

/** Works on tasks as they come. */
async function work(rest: Rest, workerId: string, loop: ClosedLoop, goesOn: () => boolean): Promise<void> {
  const topics = [{ topicName: 'work', lockDuration: LOCK_MS, variables: ['payload'] }];
  const variables = variablesOf(0);
  while (goesOn()) {
    const request = { workerId, maxTasks: TASKS_MAX, asyncResponseTimeout: POLL_MS, topics };
    const tasks = (await rest.post('external-task/fetchAndLock', request)) as readonly ExternalTask[];
    for (const task of tasks) {
      const slot = slotOf(Buffer.from(task.variables.payload.value));
      loop.job(slot);
      void rest.post(`external-task/${task.id}/complete`, { workerId, variables }).then(() => loop.ended(slot, true));
    }
  }
}

function variablesOf(slot: number): object {
  return { payload: { value: slotPayload(slot), type: 'String' } };
}

/** Compiles the program that starts the engine, next to the libraries. */
async function fetchEngine(folder: string): Promise<void> {
  requireCommand('mvn', 'install Maven and a JDK, version 17 or later');
  requireCommand('javac', 'install a JDK, version 17 or later');
  const classPath = await fetchLibraries(folder, LIBRARIES);
  writeFileSync(join(folder, 'Main.java'), PROGRAM);
  await runProgram('javac', ['-cp', classPath, 'Main.java'], { cwd: folder });
}

export const startOperaton: StartPeer = async (folder, loop) => {
  const programs = await fetchedOnce(`operaton-${VERSION}`, fetchEngine);
  requireCommand('java', 'install a JDK, version 17 or later');
  const database = await startPostgres(join(folder, 'postgres'), databaseSettings);
  const port = await freePort();
  const settings = Object.entries(settingsOf(port, new URL(database.url).port)).map(([name, value]) => `--${name}=${value}`);
  const engine = await startEngine(folder, 'java', ['-Xmx1g', '-cp', `${programs}:${programs}/lib/*`, 'Main', ...settings]);
  const rest = new Rest(port);
  await eventually(() => rest.ready(), 'Operaton does not start');
  await rest.deploy();
  let goesOn = true;
  const workers = Array.from({ length: WORKERS }, (_, index) => work(rest, `worker-${index}`, loop, () => goesOn));
  return {
    protocol: 'rest',
    start: (slot) =>
      void rest.post('process-definition/key/one-task/start', { variables: variablesOf(slot) }).then(() => loop.created(slot, true)),
    cpuMicros: () => cpuMicros(engine) + database.cpuMicros(),
    async stop() {
      goesOn = false;
      await Promise.all(workers);
      await stopProgram(engine);
      await database.stop();
    },
  };
};
