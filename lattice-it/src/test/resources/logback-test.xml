<configuration>
  <appender name="logs" class="io.lattice.it.cluster.NodeLogs"/>
  <logger name="io.lattice" level="INFO"/>
  <!-- jetcd warns of every call that it does not repeat. -->
  <logger name="io.etcd.jetcd" level="ERROR"/>
  <root level="WARN">
    <appender-ref ref="logs"/>
  </root>
</configuration>
