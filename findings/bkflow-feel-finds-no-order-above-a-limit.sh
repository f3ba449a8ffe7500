#!/bin/sh
# Guess: in FEEL, orders[total > limit] gives the same as orders[total > 100] when the variable `limit` is 100.
# Fact:  in bkflow-feel it gives an empty list. A filter sees the fields of its item and no other variable. The error
#        of the comparison is only logged, even with raise_exception=True. With `!=` there is no error, and all pass.
# Why it matters: a rule works until somebody moves its number into a variable. Then no order is large any more.
# Needs Python 3.10 or newer with pip. Exit code 0: it still behaves so.
set -eu
folder=$(mktemp -d)
trap 'rm -rf "$folder"' EXIT
cd "$folder"
python3 -m venv python
python/bin/pip install --quiet --disable-pip-version-check bkflow-feel==1.2.0

cat >check.py <<'CODE'
import logging, sys
from bkflow_feel.api import parse_expression

logging.disable()
VARIABLES = {'orders': [{'total': 100}, {'total': 500}], 'limit': 100}

def totals(expression):
    result = [order['total'] for order in parse_expression(expression, VARIABLES, raise_exception=True)]
    print(f'{expression}: {result}')
    return result

print('bkflow-feel 1.2.0, orders of 100 and 500, and a limit of 100')
seen = [totals('orders[total > 100]'), totals('orders[total > limit]'), totals('orders[total != limit]')]
sys.exit(0 if seen == [[500], [], [100, 500]] else 1)
CODE
python/bin/python check.py
