# Shared by the scripts of this folder.
command -v mvn >/dev/null || { echo "mvn is not installed"; exit 77; }
command -v javac >/dev/null || { echo "javac is not installed"; exit 77; }

# Short runs are faster without the second compiler of the virtual machine.
export MAVEN_OPTS="-XX:TieredStopAtLevel=1"
maven() { mvn --batch-mode --quiet -Dmdep.outputFile=target/classpath "$@"; }

# The modules and their libraries, after `maven package dependency:build-classpath`.
classpath() {
  for module in client testing spring-boot-starter; do
    printf '%s:' "$module/target/classes" "$module/target/test-classes" "$(cat "$module/target/classpath")"
  done
}

# Runs the main class $2 of the profile $1 in tools/pom.xml.
tool() {
  list="$TOOLS/$1.classpath"
  [ "$list" -nt tools/pom.xml ] || mvn --batch-mode --quiet --file tools --activate-profiles "$1" -Dmdep.outputFile="$list" dependency:build-classpath
  shift
  java "$MAVEN_OPTS" -cp "$(cat "$list")" "$@"
}
