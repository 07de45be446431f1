<?xml version="1.0" encoding="UTF-8"?>
<project xmlns="http://maven.apache.org/POM/4.0.0" xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance"
         xsi:schemaLocation="http://maven.apache.org/POM/4.0.0 http://maven.apache.org/xsd/maven-4.0.0.xsd">
  <modelVersion>4.0.0</modelVersion>
  <parent>
    <groupId>io.lattice</groupId>
    <artifactId>lattice</artifactId>
    <version>0.7.0</version>
  </parent>
  <artifactId>lattice-ratis</artifactId>
  <name>Lattice :: Ratis on our gRPC</name>
  <!-- Ratis is compiled against copies of gRPC, netty, protobuf and Guava whose names begin with org.apache.ratis.thirdparty. This module
       has its classes with that prefix taken off, so that a node has one network stack. patches.txt lists the classes that are
       changed beyond that. -->

  <properties>
    <ratis.jars>${project.build.directory}/ratis</ratis.jars>
  </properties>

  <dependencies>
    <dependency>
      <groupId>com.google.protobuf</groupId>
      <artifactId>protobuf-java</artifactId>
    </dependency>
    <dependency>
      <groupId>io.grpc</groupId>
      <artifactId>grpc-netty</artifactId>
    </dependency>
    <dependency>
      <groupId>io.grpc</groupId>
      <artifactId>grpc-protobuf</artifactId>
    </dependency>
    <dependency>
      <groupId>io.grpc</groupId>
      <artifactId>grpc-stub</artifactId>
    </dependency>
    <dependency>
      <groupId>com.google.guava</groupId>
      <artifactId>guava</artifactId>
    </dependency>
    <dependency>
      <groupId>org.slf4j</groupId>
      <artifactId>slf4j-api</artifactId>
    </dependency>
    <dependency>
      <groupId>org.jspecify</groupId>
      <artifactId>jspecify</artifactId>
    </dependency>
  </dependencies>

  <build>
    <plugins>
      <plugin>
        <groupId>org.apache.maven.plugins</groupId>
        <artifactId>maven-dependency-plugin</artifactId>
        <executions>
          <execution>
            <id>ratis</id>
            <phase>generate-resources</phase>
            <goals>
              <goal>copy</goal>
            </goals>
            <configuration>
              <outputDirectory>${ratis.jars}/${ratis.version}</outputDirectory>
              <artifactItems>
                <artifactItem>
                  <groupId>org.apache.ratis</groupId>
                  <artifactId>ratis-client</artifactId>
                  <version>${ratis.version}</version>
                </artifactItem>
                <artifactItem>
                  <groupId>org.apache.ratis</groupId>
                  <artifactId>ratis-common</artifactId>
                  <version>${ratis.version}</version>
                </artifactItem>
                <artifactItem>
                  <groupId>org.apache.ratis</groupId>
                  <artifactId>ratis-grpc</artifactId>
                  <version>${ratis.version}</version>
                </artifactItem>
                <artifactItem>
                  <groupId>org.apache.ratis</groupId>
                  <artifactId>ratis-metrics-api</artifactId>
                  <version>${ratis.version}</version>
                </artifactItem>
                <artifactItem>
                  <groupId>org.apache.ratis</groupId>
                  <artifactId>ratis-proto</artifactId>
                  <version>${ratis.version}</version>
                </artifactItem>
                <artifactItem>
                  <groupId>org.apache.ratis</groupId>
                  <artifactId>ratis-server</artifactId>
                  <version>${ratis.version}</version>
                </artifactItem>
                <artifactItem>
                  <groupId>org.apache.ratis</groupId>
                  <artifactId>ratis-server-api</artifactId>
                  <version>${ratis.version}</version>
                </artifactItem>
              </artifactItems>
            </configuration>
          </execution>
        </executions>
      </plugin>
      <plugin>
        <groupId>org.apache.maven.plugins</groupId>
        <artifactId>maven-antrun-plugin</artifactId>
        <dependencies>
          <dependency>
            <groupId>com.eed3si9n.jarjar</groupId>
            <artifactId>jarjar</artifactId>
            <version>1.16.0</version>
          </dependency>
        </dependencies>
        <executions>
          <execution>
            <id>rename</id>
            <phase>process-resources</phase>
            <goals>
              <goal>run</goal>
            </goals>
            <configuration>
              <target xmlns:unless="ant:unless">
                <property name="classes" value="${project.build.outputDirectory}"/>
                <condition property="done">
                  <and>
                    <uptodate targetfile="${classes}/META-INF/NOTICE">
                      <srcfiles dir="${project.basedir}" includes="pom.xml patches.txt src/**"/>
                      <srcfiles dir="${ratis.jars}/${ratis.version}"/>
                    </uptodate>
                    <resourcecontains resource="${classes}/META-INF/NOTICE" substring="Changed for Lattice"/>
                    <resourcecontains resource="${classes}/ratis-version.properties" substring="version=${ratis.version}"/>
                  </and>
                </condition>
                <sequential unless:set="done">
                  <echo message="renaming the libraries that Ratis ${ratis.version} uses"/>
                  <delete dir="${classes}"/>
                  <!-- The compiler would delete the classes that it made before, even if they are Ratis' own again. -->
                  <delete dir="${project.build.directory}/maven-status"/>
                  <delete file="${ratis.jars}/all.jar"/>
                  <zip destfile="${ratis.jars}/all.jar" duplicate="preserve" update="false">
                    <zipgroupfileset dir="${ratis.jars}/${ratis.version}" includes="*.jar"/>
                  </zip>
                  <!-- Java's CRC32C gives the same sums, by the processor's instructions. -->
                  <echo file="${ratis.jars}/rules">
                    rule org.apache.ratis.thirdparty.** @1
                    rule org.apache.ratis.util.PureJavaCrc32C java.util.zip.CRC32C
                  </echo>
                  <java classname="com.eed3si9n.jarjar.Main" classpathref="maven.plugin.classpath" fork="true" failonerror="true">
                    <arg value="process"/>
                    <arg file="${ratis.jars}/rules"/>
                    <arg file="${ratis.jars}/all.jar"/>
                    <arg file="${ratis.jars}/renamed.jar"/>
                  </java>
                  <unzip src="${ratis.jars}/renamed.jar" dest="${classes}">
                    <patternset>
                      <include name="org/**"/>
                      <include name="META-INF/LICENSE"/>
                      <include name="META-INF/NOTICE"/>
                      <include name="ratis-version.properties"/>
                    </patternset>
                  </unzip>
                  <java sourcefile="${project.basedir}/src/build/ApplyPatches.java" classpathref="maven.compile.classpath" fork="true"
                        failonerror="true">
                    <arg file="${project.basedir}"/>
                    <arg file="${ratis.jars}/all.jar"/>
                    <arg file="${classes}"/>
                  </java>
                  <!-- Last: its time is that of the whole. -->
                  <echo file="${classes}/META-INF/NOTICE" append="true">Changed for Lattice: what these classes called org.apache.ratis.thirdparty.X, they call X. PureJavaCrc32C is java.util.zip.CRC32C. The classes whose sources are in the folder ratis of Lattice's repository are Lattice's, and ratis/patches.txt lists the methods that call them.</echo>
                </sequential>
              </target>
            </configuration>
          </execution>
        </executions>
      </plugin>
      <plugin>
        <groupId>com.diffplug.spotless</groupId>
        <artifactId>spotless-maven-plugin</artifactId>
        <configuration>
          <java>
            <includes>
              <include>src/**/*.java</include>
            </includes>
          </java>
        </configuration>
      </plugin>
    </plugins>
  </build>
</project>
