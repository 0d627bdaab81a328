package io.quorate.protocol.http;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.net.URL;
import java.net.URLClassLoader;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.regex.Pattern;
import org.apache.tomcat.websocket.Constants;
import org.junit.jupiter.api.Test;
import org.springframework.boot.context.properties.bind.BindHandler;
import org.springframework.boot.context.properties.bind.Bindable;
import org.springframework.boot.context.properties.bind.Binder;
import org.springframework.boot.context.properties.bind.handler.NoUnboundElementsBindHandler;
import org.springframework.boot.context.properties.source.ConfigurationPropertySources;
import org.springframework.boot.tomcat.autoconfigure.TomcatServerProperties;
import org.springframework.core.io.support.ResourcePropertySource;
import org.springframework.test.util.ReflectionTestUtils;
import org.springframework.util.ClassUtils;

/** Checks the names for which Tomcat has no setter or constant. It would ignore an unknown one. */
class TomcatNamesTest extends WebServerTestBase {
  @Test
  void webSocketBufferSizeIsReadFromItsSystemProperty() throws Exception {
    // Tomcat reads it once per class loader, which another test may have caused earlier.
    URL[] jar = {Constants.class.getProtectionDomain().getCodeSource().getLocation()};
    try (var loader = new URLClassLoader(jar, ClassLoader.getPlatformClassLoader())) {
      Class<?> constants = loader.loadClass(Constants.class.getName());

      assertThat(ReflectionTestUtils.getField(constants, "DEFAULT_BUFFER_SIZE")).isEqualTo(2048);
    }
  }

  @Test
  void criticalThreadsHaveTheSuffixesThatTheWatchdogExpects() {
    assertThat(Thread.getAllStackTraces().keySet())
        .extracting(Thread::getName)
        .anyMatch(name -> name.matches("http-.*-Acceptor"))
        .anyMatch(name -> name.matches("http-.*-Poller"));
  }

  @Test
  void configuredLoggersOfTomcatAndNettyNameExistingClasses() throws IOException {
    List<String> classes =
        Pattern.compile("logging\\.level\\.((org\\.apache|io\\.netty)[a-z0-9.]+[A-Z]\\w+)")
            .matcher(Files.readString(Path.of("src/main/resources/application.properties")))
            .results()
            .map(match -> match.group(1))
            .toList();

    assertThat(classes).isNotEmpty().allMatch(name -> ClassUtils.isPresent(name, null));
  }

  @Test
  void springBindsEveryBuiltInTomcatKey() throws IOException {
    var builtIn = new ResourcePropertySource("file:src/main/resources/application.properties");
    var strict = new NoUnboundElementsBindHandler(BindHandler.DEFAULT);

    var result =
        new Binder(ConfigurationPropertySources.from(builtIn))
            .bind("server.tomcat", Bindable.of(TomcatServerProperties.class), strict);

    assertThat(result.isBound()).isTrue();
  }
}
