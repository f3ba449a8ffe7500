/** Tests the page that `npm run bench suite` writes. `REWRITE=1` writes it anew from the stored results. */
import { existsSync, readFileSync } from 'node:fs';
import { describe, expect, it } from 'vitest';
import { filesOf, readResults, writePage } from '../../tools/bench/page.mjs';
import { runs, subjects } from '../../tools/bench/runs.mjs';
import { measuredOf } from '../../tools/bench/suite.mjs';

const about = { date: '2026-01-01', commit: 'abcdef0', machine: 'a machine', pairs: 5, isNoiseAccepted: false };
const ratios = (...all: number[]): object => ({ values: all.map((one) => one * 400), bases: all.map(() => 400), ratios: all });

function rowOf(results: object, text: string): string | undefined {
  return filesOf(results)
    ['test/bench/results.md'].split('\n')
    .find((line) => line.startsWith(`| ${text}`));
}

describe('the page of results', () => {
  it('is what the stored results say', () => {
    if (process.env['REWRITE'] === '1') writePage(readResults());
    for (const [path, text] of Object.entries(filesOf(readResults())))
      expect(readFileSync(new URL(`../../${path}`, import.meta.url), 'utf8')).toBe(text);
  });

  it('judges a bar by the median of the pairs', () => {
    const results = { cpu: { ...about, figures: { plain: ratios(0.2, 0.3, 0.26), 'read-model': ratios(0.35, 0.9, 0.3) } } };
    expect(rowOf(results, 'CPU per instance by Zeebe')).toContain('| 0.26 (104 and 400 us) | at most 0.25 | **missed** | 0.2, 0.3, 0.26 |');
    expect(rowOf(results, 'The same with the read model')).toContain('| at most 0.35 | met |');
    expect(rowOf(results, 'CPU per instance, one at a time')).toContain('| not measured |  | `npm run bench suite -- --only lone` |');
    expect(filesOf(results)['test/bench/results.md']).toContain('bars: 1 met, 1 missed,');
    expect(filesOf(results)['test/bench/results.svg']).toContain('missed: 0.26, at most 0.25');
  });

  it('judges the runs against BullMQ', () => {
    const figures = { rate: ratios(2), server: ratios(1), both: ratios(0.5, 0.7, 0.6), p50: ratios(0.1), p99: ratios(0.2) };
    const results = filesOf({ 'default-job': { ...about, figures } })['test/bench/results.md'];
    expect(results).toContain('| at least 1.8 | met | 2 |');
    expect(results).toContain('| at most 0.55 | **missed** | 0.5, 0.7, 0.6 |');
  });

  it('knows bars that must be reached, and bars of 0', () => {
    const results = { overload: { ...about, figures: { peak: { values: [0.8] }, 'burst-lost': { values: [0] } } } };
    expect(rowOf(results, 'Share of the peak')).toContain('| 0.8 | at least 0.9 | **missed** |');
    expect(rowOf(results, 'Not completed after a burst')).toContain('| 0 instances | at most 0 instances | met |');
  });

  it('says if a run was noisy or short', () => {
    const results = { temporal: { ...about, pairs: 1, isNoiseAccepted: true, figures: { cpu: ratios(0.005) } } };
    expect(rowOf(results, 'CPU per instance against Temporal')).toContain(
      '| at most 1/150 | met, noise accepted, fewer than 5 pairs | 1/200 |',
    );
  });
});

describe('the runs of the suite', () => {
  it('cover all subjects with benchmarks that are there', () => {
    expect(new Set(runs.flatMap(({ letters }) => letters.split('')))).toEqual(new Set(Object.keys(subjects)));
    expect(runs.filter(({ bench }) => !existsSync(new URL(`./${bench.split(' ')[0]}.ts`, import.meta.url)))).toEqual([]);
  });

  const figure = { value: { side: 'own', name: 'micros', where: { kind: 'b' } }, base: { side: 'other', name: 'micros', where: {} } };
  const pairOf = (line: object): object => ({
    own: [
      { kind: 'a', micros: 9 },
      { kind: 'b', ...line },
    ],
    other: [{ micros: 4 }],
  });

  it('take a ratio from each pair', () => {
    expect(measuredOf(figure, [pairOf({ micros: 1 }), pairOf({ micros: 2 })])).toEqual({
      values: [1, 2],
      bases: [4, 4],
      ratios: [0.25, 0.5],
    });
  });

  it.each([{}, { micros: null }, { micros: 1, errors: 3 }])('refuse the line %j', (line) => {
    expect(() => measuredOf(figure, [pairOf(line)])).toThrow(/Expected the figure micros/);
  });
});
