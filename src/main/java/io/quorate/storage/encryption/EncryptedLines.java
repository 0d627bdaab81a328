package io.quorate.storage.encryption;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.Base64;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * Encrypts a JSON Lines file line by line, as {@code {"key":ID,"encrypted":"BASE64"}}. The file
 * remains JSON Lines, so it can be rotated, shipped and split, and any subset of its lines
 * decrypts.
 */
public final class EncryptedLines {
  private static final Pattern PREFIX = Pattern.compile("\\{\"key\":(\\d{1,10}),\"encrypted\":\"");
  private static final String SUFFIX = "\"}";
  private static final byte[] ASSOCIATED_DATA = "line".getBytes(StandardCharsets.US_ASCII);

  private EncryptedLines() {}

  /** Encrypts a line, or returns it unchanged if {@code key} is null. */
  public static String encrypt(String line, @Nullable EncryptionKey key) {
    if (key == null) {
      return line;
    }
    byte[] ciphertext = key.encrypt(line.getBytes(StandardCharsets.UTF_8), ASSOCIATED_DATA);
    return "{\"key\":"
        + key.id()
        + ",\"encrypted\":\""
        + Base64.getEncoder().encodeToString(ciphertext)
        + SUFFIX;
  }

  /** Returns the key ID of a line that starts with {@code head}, or that of plain text. */
  public static long keyIdOf(String head) {
    Matcher prefix = PREFIX.matcher(head);
    return prefix.lookingAt() ? Long.parseLong(prefix.group(1)) : EncryptionKey.PLAIN_TEXT;
  }

  /**
   * Decrypts a line, or returns it unchanged if it is not encrypted.
   *
   * @param source the file's name, for error messages
   * @throws KeyException if the line's key is missing
   * @throws DecryptionException if the line is truncated or corrupt
   */
  public static String decrypt(String line, Encryption encryption, String source)
      throws IOException {
    String trimmed = line.strip();
    Matcher prefix = PREFIX.matcher(trimmed);
    if (!prefix.lookingAt()) {
      return line;
    }
    EncryptionKey key = encryption.key(Long.parseLong(prefix.group(1)), source);
    String rest = trimmed.substring(prefix.end());
    if (!rest.endsWith(SUFFIX)) {
      throw new DecryptionException("the encrypted line is truncated");
    }
    byte[] ciphertext;
    try {
      ciphertext = Base64.getDecoder().decode(rest.substring(0, rest.length() - SUFFIX.length()));
    } catch (IllegalArgumentException e) {
      throw new DecryptionException("the encrypted line is not valid Base64");
    }
    return new String(key.decrypt(ciphertext, ASSOCIATED_DATA), StandardCharsets.UTF_8);
  }
}
