package io.quorate.server.rules;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class SchemaFormatLevelTest {
  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          true  | {"properties":{"id":{"$ref":"#/$defs/a"}},"$defs":{"a":{"pattern":"a+"}}}
          true  | {"$schema":"http://json-schema.org/draft-07/schema#","$id":"https://a.example/b"}
          false | {"$schema":"http://json-schema.org/draft-04/schema#"}
          false | {"$schema":"http://json-schema.org/draft-06/schema#"}
          false | {"$id":"config.json"}
          false | {"properties":{"a":{"id":"a"}}}
          false | {"$ref":"#/$defs/007","$defs":{"007":{}}}
          """)
  void schemaThatThePreviousReleaseRejectsNeedsLevelSix(boolean compiles, String schema) {
    SchemaCompiler.compileNew(schema);

    assertThat(SchemaCompiler.compilesAtLevel5(schema)).isEqualTo(compiles);
  }
}
