package io.quorate.protocol.http.connection;

import org.apache.catalina.connector.Connector;
import org.apache.coyote.http11.AbstractHttp11Protocol;

/**
 * Tomcat settings for every HTTP connector, which pass paths and bodies through unmodified. A
 * setting that has a Spring key belongs in {@code application.properties}, where an operator's
 * value overrides it.
 */
public final class ConnectorSettings {
  /**
   * Read timeout within a request body. {@code RequestBody} also enforces a minimum transfer rate.
   */
  private static final int UPLOAD_TIMEOUT_MS = 10_000;

  private ConnectorSettings() {}

  public static void apply(Connector connector) {
    connector.setEncodedSolidusHandling("passthrough");
    connector.setEncodedReverseSolidusHandling("passthrough");
    connector.setAllowBackslash(true);
    connector.setParseBodyMethods("");
    if (connector.getProtocolHandler() instanceof AbstractHttp11Protocol<?> http) {
      http.setDisableUploadTimeout(false);
      http.setConnectionUploadTimeout(UPLOAD_TIMEOUT_MS);
    }
  }
}
