package io.quorate.spring;

import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Random;
import java.util.stream.IntStream;
import org.springframework.cloud.context.encrypt.EncryptorFactory;
import org.springframework.security.crypto.encrypt.TextEncryptor;

/**
 * Generates valid configuration for {@link ComparedApplication}. {@code -Dquorate.seed} repeats a
 * run.
 */
final class RandomConfig {
  private static final TextEncryptor ENCRYPTOR =
      new EncryptorFactory().create(ComparedApplication.ENCRYPTION_KEY);

  private final long seed = Long.getLong("quorate.seed", new Random().nextLong());
  private final Random random = new Random(seed);

  RandomConfig() {
    System.out.println("Random configuration: " + this);
  }

  boolean oneIn(int count) {
    return random.nextInt(count) == 0;
  }

  String pick(String... choices) {
    return choices[random.nextInt(choices.length)];
  }

  /** Returns data in the format that the znode's name implies. */
  String dataFor(String name) {
    return switch (FileSelection.extension(name)) {
      case ".yml", ".yaml" -> documents("\"%s\": \"%s\"\n", "---\n");
      case ".properties" -> documents("%s=%s\n", "#---\n");
      case ".xml" ->
          "<!DOCTYPE properties SYSTEM \"http://java.sun.com/dtd/properties.dtd\">"
              + "<properties><entry key=\"shop.size\">"
              + number()
              + "</entry></properties>";
      default -> number();
    };
  }

  @Override
  public String toString() {
    return "-Dquorate.seed=" + seed;
  }

  private String documents(String lineFormat, String separator) {
    String text = document(lineFormat);
    if (oneIn(3)) {
      text +=
          separator
              + lineFormat.formatted(
                  "spring.config.activate.on-profile",
                  pick("pre-prod", "pre-prod & !eu", "eu & pre-prod", "dev"))
              + document(lineFormat);
    }
    return text;
  }

  private String document(String lineFormat) {
    var properties = new LinkedHashMap<String, String>();
    for (int remaining = random.nextInt(1, 12); remaining > 0; remaining--) {
      addProperty(properties);
    }
    var text = new StringBuilder();
    properties.forEach((key, value) -> text.append(lineFormat.formatted(key, value)));
    return text.toString();
  }

  private void addProperty(Map<String, String> properties) {
    String bean = pick("shop.", "db.");
    switch (random.nextInt(10)) {
      case 0 -> properties.put(pick("greeting", "greeting", "region"), number());
      case 1 -> properties.put(bean + "size", number());
      case 2 ->
          properties.put(bean + pick("password", "display-name", "displayName", "alias"), text());
      case 3 ->
          properties.put(bean + pick("tags.a", "tags.a.b", "tags[x/y]", "endpoint.host"), text());
      case 4 ->
          properties.put(
              bean
                  + pick(
                      "limits.min", "burst.min", "routes.a.min", "routes.c.min", "endpoint.port"),
              number());
      case 5 ->
          properties.put(
              bean + pick("limits", "burst", "routes.a", "routes.b") + ".max",
              oneIn(4) ? "" : number());
      case 6 ->
          properties.put(
              "logging.level." + pick("compared", "compared.a", "team", "sql"),
              pick("debug", "WARN", "off"));
      case 7 -> properties.put("logging.group.team", pick("compared.a", "compared.a,compared.b"));
      default -> {
        String list = bean + pick("hosts", "roles");
        IntStream.range(0, random.nextInt(1, 4))
            .forEach(i -> properties.put(list + "[" + i + "]", text()));
      }
    }
  }

  private String text() {
    return switch (random.nextInt(6)) {
      case 0 -> "{cipher}" + ENCRYPTOR.encrypt("secret " + number());
      case 1 -> "${greeting:unset}";
      default -> "text " + number();
    };
  }

  private String number() {
    return Integer.toString(random.nextInt(1_000));
  }
}
