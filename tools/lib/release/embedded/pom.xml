<?xml version="1.0" encoding="UTF-8"?>
<project xmlns="http://maven.apache.org/POM/4.0.0" xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance"
         xsi:schemaLocation="http://maven.apache.org/POM/4.0.0 https://maven.apache.org/xsd/maven-4.0.0.xsd">
  <modelVersion>4.0.0</modelVersion>

  <groupId>io.quorate</groupId>
  <artifactId>quorate-embedded</artifactId>
  <version>0.13.0-SNAPSHOT</version>
  <name>Quorate embedded</name>
  <description>An embeddable Quorate member for tests and applications, with a JUnit extension.</description>
  <url>https://quorate.io</url>
  <licenses>
    <license>
      <name>Apache-2.0</name>
      <url>https://www.apache.org/licenses/LICENSE-2.0</url>
    </license>
  </licenses>
  <developers>
    <developer>
      <name>Quorate</name>
      <url>https://quorate.io</url>
    </developer>
  </developers>
  <scm>
    <connection>scm:git:https://quorate.io/quorate.git</connection>
    <url>https://quorate.io/quorate.git</url>
  </scm>

  <properties>
    <slf4j.version>2.0.19</slf4j.version>
    <jspecify.version>1.0.1</jspecify.version>
    <junit.version>6.1.3</junit.version>
  </properties>

  <!-- All other dependencies are shaded into the jar. -->
  <dependencies>
    <dependency>
      <groupId>org.slf4j</groupId>
      <artifactId>slf4j-api</artifactId>
      <version>${slf4j.version}</version>
    </dependency>
    <dependency>
      <groupId>org.jspecify</groupId>
      <artifactId>jspecify</artifactId>
      <version>${jspecify.version}</version>
    </dependency>
    <!-- For io.quorate.junit, in tests that already depend on JUnit. -->
    <dependency>
      <groupId>org.junit.jupiter</groupId>
      <artifactId>junit-jupiter-api</artifactId>
      <version>${junit.version}</version>
      <optional>true</optional>
    </dependency>
  </dependencies>
</project>
