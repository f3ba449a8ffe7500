<?xml version="1.0" encoding="UTF-8"?>
<project xmlns="http://maven.apache.org/POM/4.0.0"
         xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance"
         xsi:schemaLocation="http://maven.apache.org/POM/4.0.0 http://maven.apache.org/xsd/maven-4.0.0.xsd">
  <modelVersion>4.0.0</modelVersion>
  <parent>
    <groupId>dev.millrace</groupId>
    <artifactId>millrace-parent</artifactId>
    <version>0.5.0</version>
  </parent>

  <artifactId>millrace-contract</artifactId>
  <name>Millrace contract</name>
  <description>The messages and services of the gateway</description>

  <properties>
    <module.name>millrace.contract</module.name>
    <contract.folder>${project.basedir}/../../../proto</contract.folder>
    <contract.copy>${project.build.directory}/proto</contract.copy>
  </properties>

  <dependencies>
    <dependency>
      <groupId>io.grpc</groupId>
      <artifactId>grpc-protobuf</artifactId>
    </dependency>
    <dependency>
      <groupId>io.grpc</groupId>
      <artifactId>grpc-stub</artifactId>
    </dependency>
    <dependency>
      <groupId>com.google.protobuf</groupId>
      <artifactId>protobuf-java</artifactId>
      <version>${protobuf.oldest.version}</version>
    </dependency>
  </dependencies>

  <build>
    <plugins>
      <!--
        Copies the contract, and gives it Java packages of its own: Zeebe's Java client has classes of the usual names, and both must
        fit into one program. The options `sdk` are left out, because only the generator of typed calls reads them.
      -->
      <plugin>
        <groupId>org.apache.maven.plugins</groupId>
        <artifactId>maven-antrun-plugin</artifactId>
        <executions>
          <execution>
            <phase>initialize</phase>
            <goals>
              <goal>run</goal>
            </goals>
            <configuration>
              <target unless="protobuf.skip">
                <delete dir="${contract.copy}"/>
                <copy todir="${contract.copy}" encoding="UTF-8">
                  <fileset dir="${contract.folder}" includes="gateway/*.proto,millrace/v1/*.proto" excludes="**/options.proto"/>
                  <filterchain>
                    <linecontainsregexp negate="true">
                      <regexp pattern="^option java_|^import .millrace/v1/options.proto|^ *option \(sdk_"/>
                    </linecontainsregexp>
                    <replaceregex pattern=" \[\(sdk\).*\];" replace=";"/>
                    <replaceregex pattern="^package (?:millrace\.)?(gateway|v1)\w*;"
                                  replace="\0 option java_package = 'dev.millrace.contract.\1'; option java_multiple_files = true;"/>
                  </filterchain>
                </copy>
              </target>
            </configuration>
          </execution>
        </executions>
      </plugin>
      <plugin>
        <groupId>io.github.ascopes</groupId>
        <artifactId>protobuf-maven-plugin</artifactId>
        <configuration>
          <protoc>${protobuf.oldest.version}</protoc>
          <sourceDirectories>
            <sourceDirectory>${contract.copy}</sourceDirectory>
          </sourceDirectories>
          <plugins>
            <plugin kind="binary-maven">
              <groupId>io.grpc</groupId>
              <artifactId>protoc-gen-grpc-java</artifactId>
              <version>${grpc.version}</version>
              <options>@generated=omit</options>
            </plugin>
          </plugins>
        </configuration>
        <executions>
          <execution>
            <goals>
              <goal>generate</goal>
            </goals>
          </execution>
        </executions>
      </plugin>
    </plugins>
  </build>

  <profiles>
    <!-- A copy of the SDK outside the repository, as `millrace init` writes it, brings the contract with it. -->
    <profile>
      <id>own-contract</id>
      <activation>
        <file>
          <exists>${basedir}/proto</exists>
        </file>
      </activation>
      <properties>
        <contract.folder>${project.basedir}/proto</contract.folder>
      </properties>
    </profile>
  </profiles>
</project>
