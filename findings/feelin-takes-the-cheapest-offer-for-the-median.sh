#!/bin/sh
# Guess: median([80, 90, 100]) is 90 in FEEL.
# Fact:  in feelin and in its fork by bpmn.io it is 80, and median([9, 10, 11]) is 11. They take the middle of the
#        numbers in the order of the alphabet, where 100 stands before 80.
# Why it matters: tests with numbers of the same length all pass. Real prices then give a median that is one of the
#        prices, so it looks right, and there is no warning.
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
const expressions = ['70, 80, 90', '80, 90, 100', '9, 10, 11', '5, 10, 20, 100'].map((list) => `median([${list}])`);
const seen = Object.entries({ 'feelin 8.2.2': original, '@bpmn-io/feelin 7.2.0': fork }).map(([name, { evaluate }]) =>
  expressions.map((expression) => {
    const { value, warnings } = evaluate(expression, {});
    console.log(`${name}: ${expression} = ${value}, ${warnings.length} warnings`);
    return value;
  }).join());
process.exit(seen.every((values) => values === '80,80,11,60') ? 0 : 1);
CODE
node check.mjs
