<!-- Makes the Logback of an Apache distribution behave like the simple logger in pom.xml. -->
<configuration>
  <appender name="stderr" class="ch.qos.logback.core.ConsoleAppender">
    <target>System.err</target>
    <encoder>
      <pattern>%relative [%thread] %level %logger - %message%n</pattern>
    </encoder>
  </appender>
  <root level="${org.slf4j.simpleLogger.defaultLogLevel}">
    <appender-ref ref="stderr" />
  </root>
</configuration>
