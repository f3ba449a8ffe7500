/** Cells as people mistype them are refused or warned of, and right ones are not. */
import { expect, test } from 'vitest';
import { readDmn } from './read-dmn.ts';
import { decisionXml, dmnXml, escaped, literalXml, tableXml } from './testing/dmn-xml.ts';

function warningsOf(xml: string): readonly string[] {
  const model = readDmn(xml);
  return 'problems' in model ? model.problems.map(({ problem }) => `refused: ${problem}`) : model.warnings.map(({ problem }) => problem);
}

/** A table whose column of that side has the type and the cells. */
function column(side: string, type: string, cells: readonly string[]): readonly string[] {
  const typeOf = (own: string): string => (own === side ? `typeRef="${type}"` : '');
  const entry = (own: string, cell: string): string => `<${own}Entry><text>${own === side ? escaped(cell) : 'null'}</text></${own}Entry>`;
  const rules = cells.map((cell) => `<rule>${entry('input', cell)}${entry('output', cell)}</rule>`);
  const input = `<input label="Kind"><inputExpression ${typeOf('input')}><text>kind</text></inputExpression></input>`;
  const table = `<decisionTable hitPolicy="FIRST">${input}<output name="route" ${typeOf('output')}/>${rules.join('')}</decisionTable>`;
  return warningsOf(dmnXml(decisionXml('d', table, ['risk']) + decisionXml('risk', literalXml('1'))));
}

test.each([
  ['input', 'number', '>= 1,000', 'as 1000'],
  ['input', 'number', '> 20,5', 'as 20.5'],
  ['input', 'number', '1,500', 'as 1500'],
  ['input', 'number', '250,000', 'as 250000'],
  ['input', 'number', '< 1.000,50', 'as 1000.50'],
  ['input', 'number', 'not(< 0,125)', 'as 0.125'],
  ['input', 'number', '1,000-5,000', 'as 1000'],
  ['input', 'number', '> 10.000', 'Write 10000 or 10'],
  ['input', 'number', '20-100', '[20..100]'],
  ['input', 'number', '5, 20 - 100', '[20..100]'],
  ['input', 'number', '[20-100]', '[20..100]'],
  ['input', 'number', '[20, 100]', '[20..100]'],
  ['input', 'number', '>= 20, <= 100', '[20..100]'],
  ['input', 'number', '[100..20]', 'lower end first'],
  ['input', 'number', '> $100', 'number alone'],
  ['input', 'number', '">= 100"', 'Leave out the quotes'],
  ['input', 'number', 'otherwise', '- for any value'],
  ['input', 'date', '>= 2027-01-31', 'date("'],
  ['input', 'date', '31/01/2027', 'date("'],
  ['input', 'boolean', 'TRUE', 'true or false'],
  ['input', 'boolean', 'yes', 'true or false'],
  ['input', 'boolean', '"true"', 'Leave out the quotes'],
  ['input', 'string', 'Hotel', '"Hotel"'],
  ['input', '', '"Taxi", Hôtel', '"Hôtel"'],
  ['input', 'string', 'not(Hotel)', '"Hotel"'],
  ['input', 'string', 'high-cost', '"high-cost"'],
  ['input', 'string', 'Hotel or Taxi', 'double quotes'],
  ['input', 'string', '"Hotel" or "Taxi"', 'commas'],
  ['input', 'string', '!= "Hotel", != "Taxi"', 'not('],
  ['input', 'string', '01067', '"01067"'],
  ['output', 'string', 'manager', '"manager"'],
  ['output', 'string', 'N/A', '"N/A"'],
  ['output', 'string', '3-5', 'subtraction'],
  ['output', 'boolean', 'False', 'true or false'],
  ['output', 'number', '2.500', 'Write 2500 or 2.5'],
  ['output', 'date', '2027-01-31', 'date("'],
])('the %s of type %s with the cell %s is warned of', (side, type, cell, remedy) => {
  const [warning, ...others] = column(side, type, ['null', cell]);
  expect(warning).toContain(`In 'Name of d', rule 2, ${side} 1 (${side === 'input' ? 'Kind' : 'route'}): '${cell}' `);
  expect([warning, others]).toEqual([expect.stringContaining(remedy), []]);
});

test.each([
  '=> 10',
  '=< 10',
  '<> 10',
  '> 10 and < 20',
  '10 < ? < 20',
  '20..100',
  '10%',
  '1 000',
  "'Hotel'",
  'First class',
  '[1,000..5,000]',
  '20–100',
])('the input %s does not pass in silence', (cell) => expect(column('input', 'number', [cell])).toHaveLength(1));

test.each<[string, string, string[]]>([
  [
    'input',
    'number',
    ['-', '', '-5', '>= 1000', '1,2,3', '200,404', '10,20', '01,02', '1, 500', '< 5, 10', '<5,>10', '[-5..-1]', ']1..5[,[7..9]'],
  ],
  ['input', 'number', ['> limit', 'threshold', 'limit - 1', '[low..high]', '? > max(1,200)', 'not(1,2)', '[1,2]', '1.000', '1.125']],
  [
    'input',
    'string',
    ['"Hotel","Taxi"', '"20-100"', '"1,000"', 'not("a")', 'null', 'kind', 'risk', 'homeCountry', 'user.country', '`Hotel`'],
  ],
  ['input', 'string', ['> 5', '100', 'starts with(?, prefix)', 'prefix']],
  ['input', 'boolean', ['true', 'false', 'expected']],
  ['input', 'date', ['>= date("2027-01-31")', '< today()', 'deadline', '"2027-01-31"']],
  ['output', 'string', ['"manager"', 'kind', 'risk', 'null', '"a" + name', 'if urgent then "a" else "b"', '{a: b, c: d}', '["a","b"]']],
  ['output', 'number', ['amount', 'amount * 0.1', 'price-discount', '1/3', '-1', '[1,200]', '3600/60/60', '19.99']],
  ['output', '', ['5', 'amount']],
])('the right cells of an %s of type %s have no warning: %j', (side, type, cells) => {
  expect(column(side, type, cells)).toEqual([]);
});

test('a default output is checked, and allowed values show that a word is a string', () => {
  const table = tableXml({ inputs: [], outputs: ['route:"byHand","auto"=byHand'], rules: [] });
  expect(warningsOf(dmnXml(decisionXml('d', table)))).toEqual([expect.stringContaining(`the default output (route): 'byHand' reads`)]);
});

test('a file has at most 100 warnings', () => {
  expect(column('input', 'string', Array<string>(150).fill('Hotel'))).toHaveLength(100);
});
