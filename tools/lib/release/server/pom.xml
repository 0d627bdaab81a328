<?xml version="1.0" encoding="UTF-8"?>
<project xmlns="http://maven.apache.org/POM/4.0.0" xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance"
         xsi:schemaLocation="http://maven.apache.org/POM/4.0.0 https://maven.apache.org/xsd/maven-4.0.0.xsd">
  <modelVersion>4.0.0</modelVersion>

  <groupId>io.quorate</groupId>
  <artifactId>quorate-server</artifactId>
  <version>0.13.0-SNAPSHOT</version>
  <name>Quorate server</name>
  <description>The executable jar of the Quorate server, with which an embedded member serves HTTP.</description>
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
</project>
