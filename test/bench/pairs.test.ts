/** Tests how `npm run bench` compares figures, and which it refuses. */
import { describe, expect, it } from 'vitest';
import { quietFigures } from '../../tools/bench/figures.mjs';
import { comparedLines, comparePairs, median } from '../../tools/bench/pairs.mjs';

const line = (protocol: string, inFlight: number, micros: number): object => ({ protocol, inFlight, micros });

describe('pairs of runs', () => {
  it('have the medians of both sides and of the ratios', () => {
    const runs = [
      { own: [line('zeebe', 64, 100)], other: [line('zeebe', 64, 200)] },
      { own: [line('zeebe', 64, 300)], other: [line('zeebe', 64, 400)] },
      { own: [line('zeebe', 64, 200)], other: [line('zeebe', 64, 800)] },
    ];
    const figures = [{ name: 'micros', own: 200, other: 400, ratio: 0.5, ratios: [0.5, 0.75, 0.25] }];
    expect(comparedLines(runs)).toEqual([{ about: 'protocol zeebe, inFlight 64', otherAbout: 'protocol zeebe, inFlight 64', figures }]);
  });

  it('take the middle of an even number', () => {
    expect(median([4, 1, 2, 9])).toBe(3);
  });

  it('compare each line with that of another engine with as many instances', () => {
    const own = [line('zeebe', 64, 1), line('zeebe', 128, 1), line('millrace', 64, 1), line('millrace', 128, 1)];
    const other = [line('rest', 64, 10), line('rest', 128, 20)];
    const lines = comparedLines([{ own, other }]);
    expect(lines).toMatchObject([10, 20, 10, 20].map((micros) => ({ figures: [{ other: micros }] })));
    expect(lines[2]).toMatchObject({ about: 'protocol millrace, inFlight 64', otherAbout: 'protocol rest, inFlight 64' });
  });

  it('are refused if nothing can run in turn with the benchmark', async () => {
    const commandOf = (): string[] => [];
    await expect(comparePairs('one-task', commandOf, 'no-such-commit', 1, false)).rejects.toThrow(
      /a commit or one of bullmq, celery, dbos, operaton, rabbitmq, temporal/,
    );
    await expect(comparePairs('latency', commandOf, 'temporal', 1, false)).rejects.toThrow(/the benchmark one-task/);
    await expect(comparePairs('one-task', commandOf, 'bullmq', 1, false)).rejects.toThrow(/the benchmark end-to-end/);
  });
});

describe('figures', () => {
  it('are refused if other programs used the processors', async () => {
    const command = ['node', '-e', 'console.log(JSON.stringify({ othersShare: 0.5 }))'];
    await expect(quietFigures(command, { isNoiseAccepted: false })).rejects.toThrow(/other programs used the processors for 50 %/);
    await expect(quietFigures(command, { isNoiseAccepted: true })).resolves.toEqual([{ othersShare: 0.5 }]);
  });
});
