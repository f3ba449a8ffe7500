#!/bin/sh
# Fails when japicmp finds an incompatible change against the modules in the folder $1.
set -e
. ./environment.sh

maven -DskipTests package dependency:build-classpath
libraries=$(classpath)

# The classes of the contract are left out: the check of the proto files covers them.
archive() {
  rm -rf "${TOOLS:?}/$2"
  find "$1/client/src/main" "$1/testing/src/main" "$1/spring-boot-starter/src/main" -name '*.java' \
    -exec javac -J"$MAVEN_OPTS" -proc:none -nowarn --release 17 -cp "$libraries" -d "$TOOLS/$2" {} +
  jar --create --file "$TOOLS/$2.jar" -C "$TOOLS/$2" .
}
archive "$1" accepted-classes
archive . present-classes
tool japicmp japicmp.JApiCmp --old "$TOOLS/accepted-classes.jar" --new "$TOOLS/present-classes.jar" \
  --old-classpath "$libraries" --new-classpath "$libraries" \
  --only-incompatible --error-on-binary-incompatibility --error-on-source-incompatibility
