package io.quorate.app.jvm;

import java.lang.management.ManagementFactory;
import javax.management.JMException;
import javax.management.ObjectName;

/** A command of {@code jcmd}, which this JVM gives itself. Any thread. */
final class DiagnosticCommand {
  private DiagnosticCommand() {}

  /**
   * Returns what the command prints.
   *
   * @param name as JMX has it: {@code systemTrimNativeHeap} for {@code System.trim_native_heap}
   */
  static String run(String name, String... arguments) throws JMException {
    boolean none = arguments.length == 0;
    return String.valueOf(
        ManagementFactory.getPlatformMBeanServer()
            .invoke(
                new ObjectName("com.sun.management:type=DiagnosticCommand"),
                name,
                none ? new Object[0] : new Object[] {arguments},
                none ? new String[0] : new String[] {String[].class.getName()}));
  }
}
