#!/bin/sh
# Guess: bpmn.io's feel-analyzer, which lists the variables that an expression reads, names `order` for
#        order.items[1].price, as it does for order.items.price.
# Fact:  it calls the expression valid and names no variable. An index or a filter after a path loses the variable in
#        front. With a filter, it names the field `price` as a variable instead.
# Why it matters: who fetches or maps only the listed variables leaves out the order, and the expression gives null.
# Needs Node 20 and npm. Exit code 0: it still behaves so.
set -eu
folder=$(mktemp -d)
trap 'rm -rf "$folder"' EXIT
cd "$folder"
npm install --silent --ignore-scripts --no-audit --no-fund --prefix "$folder" \
  @bpmn-io/feel-analyzer@0.5.1 >/dev/null

cat >check.mjs <<'CODE'
import { FeelAnalyzer } from '@bpmn-io/feel-analyzer';
const analyzer = new FeelAnalyzer({ parserDialect: 'camunda' });
console.log('@bpmn-io/feel-analyzer 0.5.1');
const expressions = ['order.items.price', 'items[1].price', 'order.items[1].price', 'order.items[price > 5]'];
const seen = expressions.map((expression) => {
  const { valid, inputs } = analyzer.analyzeExpression(expression);
  const names = valid ? inputs.map(({ name }) => name).join(' and ') || 'nothing' : 'not valid';
  console.log(`${expression} reads ${names}`);
  return names;
});
process.exit(seen.join() === 'order,items,nothing,price' ? 0 : 1);
CODE
node check.mjs
