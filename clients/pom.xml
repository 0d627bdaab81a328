<?xml version="1.0" encoding="UTF-8"?>
<project xmlns="http://maven.apache.org/POM/4.0.0" xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance"
         xsi:schemaLocation="http://maven.apache.org/POM/4.0.0 https://maven.apache.org/xsd/maven-4.0.0.xsd">
  <modelVersion>4.0.0</modelVersion>

  <!-- Builds all of them together. None has it as a parent: each can be installed alone. -->
  <groupId>io.quorate</groupId>
  <artifactId>quorate-clients</artifactId>
  <version>0.13.0-SNAPSHOT</version>
  <packaging>pom</packaging>

  <modules>
    <module>java</module>
    <module>shedlock</module>
    <module>spring-boot-starter</module>
  </modules>
</project>
