package io.quorate.config;

import java.util.regex.Pattern;

/** Recognizes the usual spellings of a loopback address, without resolving a name. */
public final class LoopbackAddress {
  private static final Pattern PATTERN =
      Pattern.compile("(https?://)?(localhost|127\\.[0-9.]+|\\[::1]|\\[0:0:0:0:0:0:0:1])(:\\d+)?");

  private LoopbackAddress() {}

  /**
   * @param address a host, with or without a scheme and a port
   */
  public static boolean matches(String address) {
    return PATTERN.matcher(address).matches();
  }
}
