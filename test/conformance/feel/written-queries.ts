/**
 * Expressions written by hand for the newest FEEL engine: what has changed since the engine of
 * Zeebe 8.6, and tests as in decision tables.
 */
import type { Query } from './random-expression.ts';

const variables = { x: 5, s: 'abc', xs: [1, 2, 3], c: { a: 1, b: { c: 2 } }, n: null, d: 1.5, at: '2026-12-17T15:30:00.431Z[UTC]' };

const expressions = String.raw`
x in [1..10] and s = "abc"
x in [1..3] and false
x in ]1..10[ and true
x in [1..10) or false
x in [1,5] and true
x in xs and true
x in ([1..10] and s = "abc")
x in [1..10] and x in [2..4] or s = "abc"
not(x in [1..10] and true)
xs[item in [2..3] and item != 3]
some i in xs satisfies i in [1..2] and i > 1
for i in xs return i in [2..3] and i != 3
x in (> 1 and < 10)
x in (> 1 and < 10 or < 0)
x in (< 0 or > 1 and < 10)
x in ((> 1 and < 10), 3)
5 in (true, 1)
5 in (false, 1)
5 in odd(4)
"a\\b"
"\s\d\\d"
"\\\n"
"\\\\n\n"
"\"\\"
matches("a1", "\\d")
split("a.b", "\\.")
replace("abc", "b", "\\$")
{"a\\b": 1}
date and time(at)
date and time(at) + duration("PT1S")
string(date and time(at))
date and time("2018-04-29T09:30:00+02:00[Europe/Berlin]")
date and time("2018-07-01T10:00:00+01:00[Europe/Berlin]")
date and time("2018-07-01T10:00:00Z[UTC+02:00]")
date and time("2018-07-01T10:00:00[Europe/Berlin]")
date and time("2018-07-01T10:00:00+02:00@Europe/Berlin")
date and time("2024-10-27T02:30:00+01:00[Europe/Berlin]")
date and time("2024-03-31T02:30:00+01:00[Europe/Berlin]")
time("10:00:00+02:00[Europe/Berlin]")
duration("+P1D")
duration("pt1h30m")
duration("+PT-1.5s")
duration("p1y")
@"p1d"
decimal(2.5, 0, "HALF_UP")
decimal(2.5, 0, "half_even")
decimal(-2.5, 0, "CEILING")
decimal(mode: "up", scale: 0, n: 2.1)
decimal(2.5, 0, "nearest")
to json(10**20)
to json(1/3)
to json([d, 100.0, 1.50])
to json(time("10:00:00@Europe/Berlin"))
to json(date and time("2024-01-01T10:00:00.12@Europe/Berlin"))
to json([1..5])
to json(["a", [1..5]])
to json([function(x) x])
from json(json: "1")
from json("[1,2] x")
from json("1 2")
from json("1x")
from json("{\"n\": 10000000000000000000001}").n - 1
sublist(xs, 0)
insert before(xs, 0, 9)
remove(xs, 0)
duplicate values([0.5, 1.0, 1, 1.50])
is blank("")
partition([1,2,3,4,5], 2)
from base64("RkVFTA")
> 3
`;

const cells: readonly (readonly [string, unknown])[] = [
  ['? in [1..10] and x = 5', 5],
  ['? in [1..10] and x = 6', 5],
  ['[1..10] and true', 5],
  ['(>= 1 and <= 10)', 5],
  ['([1..10] and true)', 5],
  ['(> 1 and < 3), 5', 4],
  ['not(> 1 and < 10)', 5],
  ['x in [1..10] and x > 3', 5],
  ['odd(4)', 5],
  ['x < 3', false],
  ['x < 3', null],
  ['true, 1', 5],
  ['false, 1', 5],
  ['not(false)', 5],
  ['is defined(?)', null],
  ['is defined(?)', 5],
  ['"a", 5', 5],
  ['> "a", 6', 5],
];

export const writtenQueries: readonly Query[] = [
  ...expressions
    .trim()
    .split('\n')
    .map((of) => ({ of, variables })),
  ...cells.map(([of, input]) => ({ of, variables, input })),
];
