package io.quorate.spring;

import static org.assertj.core.api.Assertions.assertThatCode;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.springframework.boot.context.properties.bind.Binder;
import org.springframework.boot.context.properties.source.MapConfigurationPropertySource;

/** The application {@code shop} imports {@code /c}, with the active profile {@code pre-prod}. */
class SkippedFilesTest {
  @ParameterizedTest
  @CsvSource({
    "default, feature-flags.yml, '', ''",
    "default, feature-flags.yml, feature-toggles.yml, ''",
    "default, feature-flags-pre-prod.yml, feature-flags.yml, feature-flags.yml",
    "default, db/pool.yml, '', ''",
    "default, db/pool.yml, shop.yml, ''",
    "default, db/pool.yml, '', shop.yml",
    "default, db/application.yml, '', flags",
    "default, db2/application.yml, '', db",
    "default, pre-prod/application.yml, '', ''",
    "config-server, shop/application.yml, '', ''",
    "config-server, shop/db.yml, '', ''",
    "config-server, shop/shop.yml, '', pre-prod",
    "config-server, services/shop-pre-prod.yml, '', ''"
  })
  void fileThatMayBeThisApplicationsIsRejected(
      String layout, String file, String sibling, String otherImport) {
    assertThatThrownBy(() -> validate(layout, file, sibling, otherImport))
        .hasMessageContaining("add quorate:/c/" + file + " to spring.config.import");
  }

  @ParameterizedTest
  @CsvSource({
    "default, feature-flags.yml, '', feature-flags.yml",
    "default, db/pool.yml, '', db",
    "default, application-eu.yml, '', ''",
    "default, shop-eu.yml, '', ''",
    "default, db-eu.yml, db.properties, ''",
    "default, db-eu.yml, db-pre-prod.yml, ''",
    "default, db-eu.yml, application-eu.yml, ''",
    "default, db-prod.properties, '', ''",
    "default, feature-flags-dev.yml, '', ''",
    "default, db/prod/application.yml, '', ''",
    "default, stock/application.yml, shop/application.yml, shop",
    "default, eu/application.yml, pre-prod/application.yml, pre-prod",
    "default, apps/stock/application.yml, '', apps/shop",
    "default, regions/eu/db.yml, '', regions/pre-prod",
    "default, stock/application.yml, '', shop/application.yml",
    "default, order-service.yml, shop.yml, ''",
    "default, order-service-eu.yml, shop-eu.yml, ''",
    "default, kafka-eu.yml, db.yml db-eu.yml, ''",
    "config-server, dev/shop.yml, '', ''",
    "config-server, shop/dev/application.yml, '', shop",
    "config-server, eu/shop.yml, pre-prod/shop.yml, pre-prod",
    "config-server, order-service.yml, '', ''",
    "config-server, stock/application.yml, '', ''",
    "config-server, shop/shop-eu.yml, '', ''",
    "config-server, shop/shop.yml, '', shop"
  })
  void fileOfAnotherImportProfileOrApplicationIsAccepted(
      String layout, String file, String sibling, String otherImport) {
    assertThatCode(() -> validate(layout, file, sibling, otherImport)).doesNotThrowAnyException();
  }

  @Test
  void folderNamedForTheApplicationHasNoFilesOfOthers() {
    ConfigLayout layout = layout("/c/shop", "default");
    Set<String> paths = Set.of("/c/shop/shop.yml", "/c/shop/feature-flags.yml");

    assertThatThrownBy(() -> layout.requireNoStrayFile(paths, Set.of("/c/shop")))
        .hasMessageContaining("would skip /c/shop/feature-flags.yml");
  }

  private static void validate(String layout, String file, String siblings, String otherImport) {
    layout("/c", layout)
        .requireNoStrayFile(withRoot((file + " " + siblings).split(" ")), withRoot(otherImport));
  }

  private static ConfigLayout layout(String root, String layout) {
    var properties = Map.of("spring.application.name", "shop", "quorate.config.layout", layout);
    var binder = new Binder(new MapConfigurationPropertySource(properties));
    return new ConfigLayout(root, List.of("pre-prod"), binder);
  }

  private static Set<String> withRoot(String... names) {
    return Stream.concat(Stream.of(""), Stream.of(names))
        .map(name -> name.isEmpty() ? "/c" : "/c/" + name)
        .collect(Collectors.toSet());
  }
}
