package io.quorate.client.internal.transport;

import java.io.ByteArrayInputStream;
import java.io.InputStream;

/**
 * The response to one attempt, in either envelope.
 *
 * @param body the complete body; empty if it is streamed
 * @param stream the body of a successful {@link WireRequest.Kind#STREAM} request
 */
public record WireResponse(int status, HeaderLines headers, byte[] body, InputStream stream) {
  private static final InputStream NO_STREAM = new ByteArrayInputStream(new byte[0]);

  WireResponse(int status, HeaderLines headers, byte[] body) {
    this(status, headers, body, NO_STREAM);
  }
}
