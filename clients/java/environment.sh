# Shared by the scripts of this folder.
command -v mvn >/dev/null || { echo "mvn is not installed"; exit 77; }
command -v javac >/dev/null || { echo "javac is not installed"; exit 77; }
. ../environment.sh

# Short runs are faster without the second compiler of the virtual machine, and with the simplest garbage collector.
export MAVEN_OPTS="-XX:TieredStopAtLevel=1 -XX:+UseSerialGC"
maven() { mvn --batch-mode --quiet -Dmdep.outputFile=target/classpath -DargLine="$MAVEN_OPTS" "$@"; }

# Prints a hash of the compiler's version and of the sources at these paths.
sources_digest() {
  files=$(find "$@" -name target -prune -o -type f -print | sort)
  { javac --version; echo "$files"; echo "$files" | tr '\n' '\0' | xargs -0 cat; } | digest
}

compile_contract() {
  rm -rf contract/target
  maven --projects contract compile
  cp -R contract/target/classes "$contract"
}

# Compiles and packs all modules, unless this clone has done so with the same sources. The classes of the contract are most of the
# work and seldom change, so all clones share them.
build() {
  stamp="client/target/built-$(pwd | digest)-$(sources_digest . ../../proto/gateway ../../proto/millrace/v1)"
  # A class that is newer than the stamp comes from another build. The application is built only by its test.
  if [ -f "$stamp" ] && [ -z "$(find ./*/target -path ./application/target -prune -o -name '*.class' -newer "$stamp" -print)" ]; then return; fi
  contract="$TOOLS/contract-$(sources_digest pom.xml contract ../../proto/gateway ../../proto/millrace/v1)"
  fill_once "$contract" compile_contract
  rm -rf ./*/target
  mkdir contract/target
  cp -R "$contract/classes" contract/target
  maven -Dprotobuf.skip -DskipTests package dependency:build-classpath
  touch "$stamp"
}

# The modules and their libraries, after `build`.
classpath() {
  for module in client testing spring-boot-starter; do
    printf '%s:' "$module/target/classes" "$module/target/test-classes" "$(cat "$module/target/classpath")"
  done
}

# Runs the main class $2 of the profile $1 in tools/pom.xml.
tool() {
  jars="$TOOLS/$1-$(digest <tools/pom.xml)"
  fill_once "$jars" maven --file tools --activate-profiles "$1" -DoutputDirectory="$jars" dependency:copy-dependencies
  shift
  # shellcheck disable=SC2086 # These are several options.
  java $MAVEN_OPTS -cp "$jars/*" "$@"
}
