package io.quorate.protocol.etcd;

import com.google.protobuf.InvalidProtocolBufferException;
import com.google.protobuf.Message;
import com.google.protobuf.util.JsonFormat;
import io.quorate.protocol.etcd.rpc.EtcdException;
import io.quorate.server.rules.SyntaxHints;
import io.quorate.server.rules.SyntaxHints.Hint;
import io.vertx.grpc.common.GrpcStatus;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Converts between protobuf messages and JSON. Bytes are Base64, 64-bit integers are strings, empty
 * fields are omitted, and field names are those of the .proto files. The parser also accepts
 * camelCase names.
 */
final class JsonMessages {
  private static final JsonFormat.Parser PARSER = JsonFormat.parser().ignoringUnknownFields();
  private static final JsonFormat.Printer PRINTER =
      JsonFormat.printer().preservingProtoFieldNames().omittingInsignificantWhitespace();

  /** Parsing a shorter string needs less heap than the fixed overhead of a call. */
  private static final int MIN_CHARGED_CHARS = 8 << 10;

  /** Heap used per JSON value during parsing. */
  private static final long HEAP_BYTES_PER_VALUE = 120;

  private static final String NOT_BASE64 = "a key or a value must be a string in Base64";
  private static final SyntaxHints HINTS =
      new SyntaxHints(
          "JSON",
          List.of(
              new Hint(" at line ", "the body is not JSON"),
              new Hint(
                  "oneof", "an operation or a comparison must have only one of its alternatives"),
              new Hint("already been set", "a field must not be defined twice"),
              new Hint("Illegal base64", NOT_BASE64),
              new Hint("Last unit", NOT_BASE64),
              new Hint("Input byte", NOT_BASE64),
              new Hint(
                  "",
                  "a field has a value of the wrong type; compare the body with etcd's rpc.proto")));

  private static final Pattern POSITION = Pattern.compile(" at line \\d+ column \\d+");

  private JsonMessages() {}

  /**
   * Estimates the temporary heap needed to parse {@code json}: 1 MB of brackets needs about 100 MB.
   */
  static long heapBytes(String json) {
    if (json.length() < MIN_CHARGED_CHARS) {
      return 0;
    }
    long values = 0;
    for (int i = 0; i < json.length(); i++) {
      char character = json.charAt(i);
      if (character == ',' || character == '[' || character == '{') {
        values++;
      }
    }
    return json.length() + values * HEAP_BYTES_PER_VALUE;
  }

  /**
   * @param json blank for an empty message
   */
  @SuppressWarnings("unchecked") // the builder returns the prototype's type
  static <M extends Message> M read(String json, M prototype) {
    if (json.isBlank()) {
      return prototype;
    }
    Message.Builder builder = prototype.newBuilderForType();
    try {
      PARSER.merge(json, builder);
    } catch (InvalidProtocolBufferException e) {
      // The parser's message quotes the input, which may be a secret.
      Matcher position = POSITION.matcher(String.valueOf(e.getMessage()));
      throw new EtcdException(
          GrpcStatus.INVALID_ARGUMENT,
          HINTS.hint(e.getMessage()) + (position.find() ? position.group() : ""));
    }
    return (M) builder.build();
  }

  static String write(Message message) {
    try {
      return PRINTER.print(message);
    } catch (InvalidProtocolBufferException e) {
      throw new IllegalStateException(
          "JSON printing failed, which only messages of type Any can cause", e);
    }
  }
}
