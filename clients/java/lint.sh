#!/bin/sh
# Prints the findings of PMD in the files that are named. It compiles the modules first. $FULL adds the format.
set -e
. ./environment.sh

[ -z "$FULL" ] || maven spotless:check
build
# With several threads, the findings differ from run to run.
tool pmd net.sourceforge.pmd.cli.PmdCli check --threads 0 --no-progress --no-cache --no-fail-on-violation --rulesets tools/pmd.xml \
  --use-version java-25 --aux-classpath "$(classpath)" "$@"
