#!/bin/sh
# Prints the findings of PMD in the files that are named. It needs the classes that test.sh has built.
set -e
. ./environment.sh

tool pmd net.sourceforge.pmd.cli.PmdCli check --no-progress --no-cache --no-fail-on-violation --rulesets tools/pmd.xml \
  --use-version java-17 --aux-classpath "$(classpath)" "$@"
