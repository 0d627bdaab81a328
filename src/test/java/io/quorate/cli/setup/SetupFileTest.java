package io.quorate.cli.setup;

import static java.nio.charset.StandardCharsets.UTF_16;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.quorate.cli.client.CliException;
import io.quorate.cli.client.CliJson;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import tools.jackson.databind.JsonNode;

/** The conversion between a setup file and JSON, without a member. */
class SetupFileTest {
  private static final long SEED = Long.getLong("seed", new Random().nextLong());
  private static final String FILE =
      """
      /a:
        inherit: false
        grants:
          x509:CN=ci: [all]
          group:web: read
        rules:
          - {match: 007, secret: true}
          - schema: {required: [no, 2024-01-01], maximum: 1e25, const: null}
      /b:
        rules: {team: no}
      /c:
      """;

  @TempDir Path dir;

  private SetupFile read(byte[] content) throws IOException {
    return new SetupFile(Files.write(dir.resolve("s.yaml"), content));
  }

  private JsonNode content(String text) throws IOException {
    return read(text.getBytes(UTF_8)).content();
  }

  private static JsonNode json(String text) {
    return SetupConverter.EXACT_JSON.readTree(text.replace('\'', '"'));
  }

  @Test
  void scalarIsTypedOnlyInASchema() throws IOException {
    assertThat(content(FILE))
        .isEqualTo(
            json(
                """
                {'/a': {'inherit': 'false', 'grants': {'x509:CN=ci': ['all'], 'group:web': 'read'},
                        'rules': [{'match': '007', 'secret': 'true'},
                                  {'schema': {'required': ['no', '2024-01-01'], 'maximum': 1e25, 'const': null}}]},
                 '/b': {'rules': {'team': 'no'}},
                 '/c': null}
                """));
  }

  @Test
  void otherEncodingsAndSpellingsGiveTheSameContent() throws IOException {
    JsonNode expected = content(FILE);

    assertThat(read(FILE.getBytes(UTF_16)).content()).isEqualTo(expected);
    for (String variant :
        List.of(
            "\ufeff" + FILE.replace("\n", "\r\n"),
            FILE.replace("007", "!!str 007").replace("[all]", "&all [all] # “all”"),
            "---\n" + FILE + "---\n")) {
      assertThat(content(variant)).as(variant).isEqualTo(expected);
    }
  }

  @Test
  void schemaFileIsReplacedByItsContentButNotWithinASchema() throws IOException {
    Files.writeString(dir.resolve("a.json"), "{\"type\":\"object\"}");

    assertThat(content("/a: {rules: [{schemaFile: a.json}, {schema: {schemaFile: a.json}}]}"))
        .isEqualTo(
            json(
                "{'/a':{'rules':[{'schema':{'type':'object'}},{'schema':{'schemaFile':'a.json'}}]}}"));
  }

  @Test
  void lookAlikeIsKeptInQuotesAndInTheProseOfASchema() throws IOException {
    assertThat(content("'/o’brien': {rules: {schema: {title: The “id” isn’t set}}}"))
        .isEqualTo(json("{'/o’brien':{'rules':{'schema':{'title':'The “id” isn’t set'}}}}"));
  }

  /** A tilde stands for a line break, and an underscore for a no-break space. */
  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          /a:~/b:~/a:                                    | s.yaml:3: duplicate key: line 1
          /a:~  rules: [{schemaFile: none.json}]         | s.yaml:2: none.json cannot be read
          /a:~  rules: [{schemaFile: s.yaml}]            | s.yaml:2: s.yaml:1: not valid JSON
          /a:~  rules: [{schemaFile: a.json, schema: {}}] | s.yaml:2: a rule has either
          /a:~  rules: [{schema: &s {not: *s}}]          | s.yaml:2: this value is too large
          /a:~  rules: [{schema: {maximum: 0x10}}]       | s.yaml:2: write this number as in JSON
          /a:~\tgrants: {}                               | at line 2, column 1; indent with spaces
          /a:~---~/b:                                    | s.yaml:3: a second YAML document
          ```yaml~/a:~```                                | remove Markdown's code fence
          ~# nothing                                     | s.yaml is empty
          /a:~  rules: [{match: !Ref Pattern}]           | s.yaml:2: unknown YAML tag !Ref
          /a:~  grants: !include staff.yaml              | s.yaml:2: unknown YAML tag !include
          /a: !Sub~  grants: {}                          | s.yaml:1: unknown YAML tag !Sub
          /a:~  rules: {schema: {const: !!binary YQ==}}  | s.yaml:2: unknown YAML tag !!binary
          /a:~  rules:~    - match: !public*             | begins with ! in quotes
          /a:~  rules:~    - match: *.key                | put a pattern in quotes
          /a:~  rules:~    - match: **/key               | put a pattern in quotes
          /a:~  rules: [{match: “*.key”, secret: true}]  | s.yaml:2: the character U+201C only looks like a quote
          /a:~  grants: {‘group:a’: [read]}              | s.yaml:2: the character U+2018
          /a:~  rules: {schema: {required: [“id”]}}      | s.yaml:2: the character U+201C
          /a_:~  grants: {}                              | s.yaml:1: the character U+00A0 is invisible or
          /a\u200b:                                      | s.yaml:1: the character U+200B
          /a:~__grants: {}                               | s.yaml:2: the character U+00A0
          /a:~  grants:~    group:a:_[read]~    group:b: [read] | the character U+00A0
          /a:~  grants: {} # all\u2028/b:                | s.yaml:2: remove the control character U+2028
          /a:~  rules: {match: a\u0085b}                 | s.yaml:2: remove the control character U+0085
          /a:~  rules: {team: {{ .team }}}               | s.yaml:2: a key must be a single value; if this is a template
          /a:~  rules: [{team: ${TEAM}}]                 | template, render it first
          /a:~{{- range .teams }}~/b:                    | template, render it first
          /a:~{% for team in teams %}~/b:                | template, render it first
          x-staff: &s {group:a: all}~/a: {grants: {<<: *s}} | s.yaml:1: a top-level x- key that only holds anchors
          /a: {grants: &s {}}~/b: {grants: {<<: *s}}     | s.yaml:2: merge keys are not supported
          """)
  void errorNamesItsLineAndRemedy(String text, String message) throws IOException {
    Files.writeString(dir.resolve("a.json"), "{}");

    assertThatThrownBy(() -> content(text.replace('~', '\n').replace('_', '\u00a0')))
        .isInstanceOf(CliException.class)
        .hasMessageContaining(message);
  }

  @Test
  void exponentialAliasIsRejected() {
    var yaml = new StringBuilder("/a0: &a0 [x, x]\n");
    for (int i = 1; i < 40; i++) {
      yaml.append("/a%d: &a%d [*a%d, *a%d]\n".formatted(i, i, i - 1, i - 1));
    }

    assertThatThrownBy(() -> content(yaml.toString())).hasMessageContaining("too large");
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      quoteCharacter = '"',
      textBlock =
          """
          {'pointer':'/~1a/rules/1/schema/required'} | 8
          {'pointer':'/~1a/rules/0/absent'}          | 7
          {'pointer':'/~1a/grants'}                  | 3
          {'pointer':'/~1a/grants','index':1}        | 5
          {'pointer':'/~1b/rules/0/team'}            | 10
          {'pointer':'/~1c/queue'}                   | 11
          """)
  void pointerLeadsToTheLineOfItsLongestExistingPrefix(String finding, int line)
      throws IOException {
    assertThat(read(FILE.getBytes(UTF_8)).locate(json(finding), "problem"))
        .endsWith("s.yaml:" + line + ": problem");
  }

  @Test
  void exportIsReadBackExactly() throws IOException {
    var random = new Random(SEED);
    List<String> pieces =
        List.of(
            "a", " ", "\n", "\r", "\t", "\u0085", "\u2028", "\u2029", "\u00a0", "\ufeff", "\0", "’",
            "“", "'", "\"", "\\", "#", ": ", "-", "!", "*", "&", "<<", "=", "~", "1", "e", ".", "_",
            "no", "null", "{{", "😀", "---");
    for (int round = 0; round < 20; round++) {
      var texts = new ArrayList<>(pieces);
      for (int i = 0; i < 50; i++) {
        texts.add(
            random.ints(3, 0, pieces.size()).mapToObj(pieces::get).collect(Collectors.joining()));
      }
      var keys = texts.stream().distinct().collect(Collectors.toMap(text -> text, text -> text));
      var rule = Map.of("schema", Map.of("enum", texts, "const", keys));
      byte[] json =
          CliJson.MAPPER.writeValueAsBytes(Map.of("/a", Map.of("grants", keys, "rules", rule)));

      assertThat(content(new SetupExport(json).yaml()))
          .as("seed " + SEED)
          .isEqualTo(CliJson.MAPPER.readTree(json));
    }
  }
}
