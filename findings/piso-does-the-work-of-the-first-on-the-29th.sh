#!/bin/sh
# Guess: the cycle R12/2026-03-01T00:00+01:00/P1M is due on the first of each month, by the clock that it names.
# Fact:  in piso, a reader of ISO 8601 intervals, it is due on 29 March, 29 April and 29 May. It adds the months in UTC,
#        where the start is still 28 February. The same cycle at 09:00 is due on the first.
# Why it matters: a run at midnight that closes the month comes two or three days before the month is over. Whether it
#        does depends on the hour, the offset and the month of the start, so a test can miss it.
# Needs Node 20 and npm. Exit code 0: it still behaves so.
set -eu
folder=$(mktemp -d)
trap 'rm -rf "$folder"' EXIT
cd "$folder"
npm install --silent --ignore-scripts --no-audit --no-fund --prefix "$folder" \
  @0dep/piso@5.1.2 >/dev/null

cat >check.mjs <<'CODE'
import { parseInterval } from '@0dep/piso';
const hour = 3_600_000;
const daysOf = (cycle) => {
  const days = ['03', '04', '05'].map((month) => {
    const due = parseInterval(cycle).getExpireAt(new Date(`2026-${month}-15T00:00Z`));
    return new Date(due.getTime() + hour).toISOString().slice(0, 10);
  });
  console.log(`${cycle} is due on ${days.join(', ')} (at +01:00)`);
  return days.join();
};
console.log('@0dep/piso 5.1.2');
const morning = daysOf('R12/2026-03-01T09:00+01:00/P1M');
const midnight = daysOf('R12/2026-03-01T00:00+01:00/P1M');
process.exit(morning === '2026-04-01,2026-05-01,2026-06-01' && midnight === '2026-03-29,2026-04-29,2026-05-29' ? 0 : 1);
CODE
node check.mjs
