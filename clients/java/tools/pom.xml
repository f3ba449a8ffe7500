<?xml version="1.0" encoding="UTF-8"?>
<!-- The program that lint.sh runs. This is no module of the client. -->
<project xmlns="http://maven.apache.org/POM/4.0.0"
         xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance"
         xsi:schemaLocation="http://maven.apache.org/POM/4.0.0 http://maven.apache.org/xsd/maven-4.0.0.xsd">
  <modelVersion>4.0.0</modelVersion>
  <groupId>dev.millrace</groupId>
  <artifactId>millrace-tools</artifactId>
  <version>0</version>
  <packaging>pom</packaging>

  <profiles>
    <profile>
      <id>pmd</id>
      <dependencies>
        <dependency>
          <groupId>net.sourceforge.pmd</groupId>
          <artifactId>pmd-cli</artifactId>
          <version>7.27.0</version>
          <exclusions>
            <exclusion>
              <groupId>net.sourceforge.pmd</groupId>
              <artifactId>pmd-languages-deps</artifactId>
            </exclusion>
            <exclusion>
              <groupId>net.sourceforge.pmd</groupId>
              <artifactId>pmd-designer</artifactId>
            </exclusion>
          </exclusions>
        </dependency>
        <dependency>
          <groupId>net.sourceforge.pmd</groupId>
          <artifactId>pmd-java</artifactId>
          <version>7.27.0</version>
        </dependency>
      </dependencies>
    </profile>
  </profiles>
</project>
