#!/bin/sh
# Guess: list contains(holidays, day) is true when a date in the list is equal to the day, just as `day in holidays`.
# Fact:  in feelin and in its fork by bpmn.io it is false, and index of() finds nothing, while `=` and `in` say true
#        for the same dates. A context is not found either. Texts are.
# Why it matters: a form that checks a delivery date against closed days accepts each of them, without a warning.
#        Write `day in holidays`.
# Needs Node 20 and npm. Exit code 0: it still behaves so.
set -eu
folder=$(mktemp -d)
trap 'rm -rf "$folder"' EXIT
cd "$folder"
npm install --silent --ignore-scripts --no-audit --no-fund --prefix "$folder" \
  feelin@8.2.2 @bpmn-io/feelin@7.2.0 >/dev/null

cat >check.mjs <<'CODE'
import * as original from 'feelin';
import * as fork from '@bpmn-io/feelin';
const values = 'holidays: [date("2026-12-25"), date("2026-12-26")], day: date("2026-12-25")';
const expressions = [
  'day = holidays[1]',
  'day in holidays',
  'list contains(holidays, day)',
  'index of(holidays, day)',
  'list contains([{id: 7}], {id: 7})',
  'list contains(["2026-12-25"], string(day))',
];
const seen = Object.entries({ 'feelin 8.2.2': original, '@bpmn-io/feelin 7.2.0': fork }).map(([name, { evaluate }]) =>
  expressions.map((expression) => {
    const { value, warnings } = evaluate(`{${values}, result: ${expression}}.result`, {});
    console.log(`${name}: ${expression} gives ${JSON.stringify(value)}, ${warnings.length} warnings`);
    return JSON.stringify(value);
  }).join());
process.exit(seen.every((results) => results === 'true,true,false,[],false,true') ? 0 : 1);
CODE
node check.mjs
