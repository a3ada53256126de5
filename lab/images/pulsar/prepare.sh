set -euo pipefail
. "$LAB_IMAGES/../install.sh"
have mvn || apt_install maven
have jlink && at_least 17 "$(jlink --version 2>/dev/null | tail -1)" || apt_install openjdk-17-jdk-headless || apt_install default-jdk-headless

# These JVMs end before the optimising compiler pays off.
export JAVA_TOOL_OPTIONS="${JAVA_TOOL_OPTIONS:-} -XX:TieredStopAtLevel=1 -XX:+UseSerialGC"

# Maven 3.8 resolves this tree for ever; 3.9's breadth-first collector needs seconds. The old one fetches the new one.
mkdir -p maven
(cd maven && mvn -q -B dependency:copy "-Dartifact=org.apache.maven:apache-maven:$MAVEN_VERSION:tar.gz:bin" -DoutputDirectory=.)
tar -C maven --strip-components=1 -xzf maven/*.tar.gz
maven/bin/mvn -q -B -Daether.dependencyCollector.impl=bf -Dpulsar.version="$PULSAR_VERSION" \
  dependency:copy-dependencies -DincludeScope=runtime -DoutputDirectory="$PWD/lib"
rm -rf maven

rm -rf jre
jlink --add-modules java.se,jdk.unsupported,jdk.management,jdk.crypto.ec,jdk.naming.dns,jdk.zipfs,jdk.net \
  --no-man-pages --no-header-files --output jre
