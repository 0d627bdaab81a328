package io.quorate.server.discovery;

import io.netty.util.NetUtil;
import java.net.InetAddress;
import java.util.Optional;
import java.util.regex.Pattern;

/** The IP address or host name of an instance. A name is never resolved. */
public sealed interface Host {
  /** Returns the host without brackets or a trailing dot. */
  String text();

  record Ip(InetAddress address) implements Host {
    @Override
    public String text() {
      return NetUtil.toAddressString(address);
    }
  }

  /** A name that DNS can carry. */
  record Name(String text) implements Host {
    private static final int MAX_CHARS = 253;

    /** A numeric last label is a mistyped IP address. Source: RFC 1123 §2.1. */
    private static final Pattern SYNTAX =
        Pattern.compile("([\\w-]{1,63}\\.)*(?!\\d+$)[\\w-]{1,63}");
  }

  /** Returns empty if {@code text} is neither an IP address nor a host name. */
  static Optional<Host> parse(String text) {
    InetAddress address = NetUtil.createInetAddressFromIpAddressString(text);
    if (address != null) {
      return Optional.of(new Ip(address));
    }
    String name = text.endsWith(".") ? text.substring(0, text.length() - 1) : text;
    return name.length() <= Name.MAX_CHARS && Name.SYNTAX.matcher(name).matches()
        ? Optional.of(new Name(name))
        : Optional.empty();
  }

  default boolean needsBrackets() {
    return text().contains(":");
  }

  default String withPort(int port) {
    return (needsBrackets() ? "[" + text() + "]" : text()) + ":" + port;
  }
}
