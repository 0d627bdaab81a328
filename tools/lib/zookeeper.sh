# Sourced after classpath.sh by the scripts in tools/ that start servers of Apache ZooKeeper.

quorate_zookeeper() { # VERSION [CURATOR_VERSION]: prints its class path
  quorate_peer "$1${2:+-curator-$2}" "org.apache.zookeeper:zookeeper:$1" io.dropwizard.metrics:metrics-core:4.2.33 \
    org.xerial.snappy:snappy-java:1.1.10.8 ${2:+"org.apache.curator:curator-recipes:$2"}
}

quorate_peer() { # NAME GROUP:ARTIFACT:VERSION...: prints their class path; Maven fetches it once
  local peers=$QUORATE_HOME/target/peers
  local list=$peers/$1.classpath
  if [ ! -s "$list" ]; then
    mkdir -p "$peers"
    cat >"$peers/pom.xml" <<POM
<project xmlns="http://maven.apache.org/POM/4.0.0">
  <modelVersion>4.0.0</modelVersion>
  <groupId>io.quorate</groupId>
  <artifactId>peers</artifactId>
  <version>1</version>
  <packaging>pom</packaging>
  <dependencies>
    $(tr ':' '\n' <<<"${*:2}" | xargs printf '<dependency><groupId>%s</groupId><artifactId>%s</artifactId><version>%s</version></dependency>')
  </dependencies>
</project>
POM
    quorate_mvn -q -B -ntp -f "$peers/pom.xml" \
      org.apache.maven.plugins:maven-dependency-plugin:build-classpath \
      "-Dmdep.outputFile=$list" >&2 || {
      echo "Maven could not fetch $2" >&2
      return 1
    }
  fi
  cat "$list"
}
