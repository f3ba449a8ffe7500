#!/bin/sh
# Fails when japicmp finds an incompatible change against the modules in the folder $1.
set -e
. ./environment.sh

build
libraries=$(classpath)

# archive MODULES FOLDER: writes FOLDER/api.jar. The classes of the contract are left out: the check of the proto files covers them.
archive() {
  find "$1/client/src/main" "$1/testing/src/main" "$1/spring-boot-starter/src/main" -name '*.java' \
    -exec javac -J-XX:TieredStopAtLevel=1 -proc:none -nowarn --release 25 -cp "$libraries" -d "$2/classes" {} +
  jar --create --file "$2/api.jar" -C "$2/classes" .
}
accepted="$1/api-$(sources_digest api.sh pom.xml contract)"
fill_once "$accepted" archive "$1" "$accepted"
present=$(printf '%s;' client/target/*.jar testing/target/*.jar spring-boot-starter/target/*.jar)
tool japicmp japicmp.JApiCmp --old "$accepted/api.jar" --new "${present%;}" \
  --old-classpath "$libraries" --new-classpath "$libraries" \
  --only-incompatible --error-on-binary-incompatibility --error-on-source-incompatibility
