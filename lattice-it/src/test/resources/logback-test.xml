<configuration>
  <appender name="logs" class="io.lattice.it.cluster.NodeLogs"/>
  <logger name="io.lattice" level="INFO"/>
  <!-- A node takes this logger as the sign that it runs as bin/etcd. -->
  <logger name="io.lattice.etcd" level="OFF"/>
  <!-- A command in this JVM raises the level of the root. -->
  <logger name="org.apache.ratis" level="WARN"/>
  <!-- jetcd warns of every call that it does not repeat. -->
  <logger name="io.etcd.jetcd" level="ERROR"/>
  <root level="WARN">
    <appender-ref ref="logs"/>
  </root>
</configuration>
