package io.quorate.config;

import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * An entry of {@code quorate.members} or {@code quorate.observers}.
 *
 * @param id the member ID
 * @param address the address advertised to peers, as {@code host:port}
 */
public record MemberAddress(int id, String address) {
  private static final int MAX_LENGTH = 300;
  private static final Pattern MEMBER =
      Pattern.compile("(\\d{1,3})@(\\[[0-9a-fA-F:.%]+]|[^:@\\s\\[\\]]+):(\\d{1,5})");
  private static final Pattern WILDCARD = Pattern.compile("(0\\.0\\.0\\.0|\\[[0:]+]):\\d+");

  static final ValueFormat<List<MemberAddress>> LIST_FORMAT =
      ValueFormat.ofList(
          "`1@host:9641,2@host:9642,…` with IDs from 1 to 254", MemberAddress::parseList);

  private static List<MemberAddress> parseList(String key, String text) {
    var members = new ArrayList<MemberAddress>();
    var ids = new HashSet<Integer>();
    for (String part : text.isBlank() ? new String[0] : text.split(",", -1)) {
      Matcher matcher = MEMBER.matcher(part.trim());
      int id = matcher.matches() ? Integer.parseInt(matcher.group(1)) : 0;
      int port = matcher.matches() ? Integer.parseInt(matcher.group(3)) : 0;
      boolean isValidId = id >= 1 && id <= 254;
      boolean isValidPort = port >= 1 && port <= 65_535;
      if (!isValidId || !isValidPort || !ids.add(id)) {
        throw new InvalidConfigurationException(
            key,
            text,
            "members with unique IDs from 1 to 254, such as"
                + " \"1@host:9641,2@host:9642,3@host:9643\"");
      }
      members.add(new MemberAddress(id, matcher.group(2) + ":" + port));
    }
    return List.copyOf(members);
  }

  /** Returns whether this is a {@code host:port} to which members can connect. */
  public static boolean isValid(String address) {
    Matcher matcher = MEMBER.matcher("1@" + address);
    int port = matcher.matches() ? Integer.parseInt(matcher.group(3)) : 0;
    boolean isWellFormed =
        port >= 1 && port <= 65_535 && address.length() <= MAX_LENGTH && !address.contains(",");
    return isWellFormed && !WILDCARD.matcher(address).matches();
  }

  /**
   * Whether the host is a bind address for all interfaces, which leads to the caller's own host.
   */
  boolean isWildcard() {
    return WILDCARD.matcher(address).matches();
  }

  /** The host without the port; an IPv6 address is returned without brackets. */
  public String host() {
    return address.substring(0, address.lastIndexOf(':')).replaceAll("[\\[\\]]", "");
  }
}
