package io.quorate.browser;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Tests that the editors keep what is typed, and save what they show. */
@Tag("campaign")
class ConsoleDraftsIT extends ConsoleActionTestBase {
  private static void edit(String path, String before, String typed) throws Exception {
    put(path, before);
    select(path);
    browser.click("#edit");
    typeValue(typed);
  }

  @Test
  void keyThatBothEditsAddIsAConflict() throws Exception {
    edit("/drafts/json", "{\"a\":1,\"z\":9}", "{\"port\":80,\"a\":1,\"z\":9}");
    put("/drafts/json", "{\"a\":1,\"port\":81,\"z\":9}");

    browser.click("#merge");

    assertThat(editorText()).contains("<<<<<<<", "\"port\":80", "\"port\":81");
    assertThat(
            browser
                .run(
                    """
                    const { merged } = await import('./console/differences.js');
                    return [
                      ['a=1\\nz=9', 'p=1\\na=1\\nz=9', 'a=1\\nz=9\\np=2'],
                      ['a:\\n  x: 1\\nb:\\n  x: 1', 'a:\\n  p: 1\\n  x: 1\\nb:\\n  x: 1', 'a:\\n  x: 1\\nb:\\n  x: 1\\n  p: 2'],
                      ['- n: 1\\n- n: 2', '- n: 0\\n- n: 1\\n- n: 2', '- n: 1\\n- n: 2\\n- n: 3'],
                      ['{"a":{"x":1},"b":{"x":1}}', '{"a":{"p":1,"x":1},"b":{"x":1}}', '{"a":{"x":1},"b":{"p":2,"x":1}}'],
                    ].map((texts) => merged(...texts).conflicts).join();""")
                .asString())
        .as("only a key in the same object conflicts")
        .isEqualTo("2,0,0,0");
  }

  @Test
  void mergeSeparatesALargePasteButNotALargeReordering() throws Exception {
    edit("/drafts/large", "old", "new");

    String conflicts =
        browser
            .run(
                """
                const { merged } = await import('./console/differences.js');
                const lines = (name) => Array.from({ length: 5000 }, (_, i) => name + i);
                const base = lines('line ');
                const theirs = base.with(2500, 'changed');
                return [
                  [...lines('first '), ...base, ...lines('last ')],
                  base.toReversed(),
                  [...base.slice(0, 2000).reverse(), ...base.slice(2000)],
                  [...base.slice(0, 150).reverse(), ...base.slice(150, -150), ...base.slice(-150).reverse()],
                ].map((yours) => merged(...[base, ['top', ...yours], theirs].map((text) => text.join('\\n'))).conflicts).join();""")
            .asString();

    assertThat(conflicts).isEqualTo("0,1,0,1");
  }

  @Test
  void mergeNeverMovesAChangeToASimilarRecord() throws Exception {
    edit("/drafts/records", "old", "new");

    // Each case is the base, yours, theirs and the right result. "a01" is {name: a, on: 0, weight:
    // 1}.
    String outcomes =
        browser
            .run(
                """
                const { merged } = await import('./console/differences.js');
                const records = (list) => list.split(' ').map(([name, on, weight]) => ({ name, on, weight }));
                const formats = [
                  (list) => JSON.stringify(list),
                  (list) => JSON.stringify(list, ['on', 'weight', 'name']),
                  (list) => JSON.stringify(list, null, 2),
                  (list) => list.map(({ name, on, weight }) => `- name: ${name}\\n  on: ${on}\\n  weight: ${weight}`).join('\\n'),
                ];
                const outcome = (lists, format) => {
                  const [base, yours, theirs, right] = lists.map(records).map(format);
                  const { text, conflicts } = merged(base, yours, theirs);
                  if (conflicts > 0) {
                    return 'conflict';
                  }
                  return text === right ? 'clean' : 'wrong';
                };
                return [
                  ['a01 b01 c10', 'x10 a01 b01', 'a01 b11 c10', 'x10 a01 b11'],
                  ['a16 b02', 'a06 x16 b02', 'a14 b02', 'a04 x16 b02'],
                  ['a10 b10', 'x10 a10', 'a00 b10', 'x10 a00'],
                  ['a12 b11 c10', 'b14 x11 c10', 'a12 b01 c10', 'b04 x11 c10'],
                  ['a10 b04 c01 d01', 'a10 b05 x11 c01', 'a10 b04 c05 d01', 'a10 b05 x11 c05'],
                  ['a14 b11 c04', 'a14 x11 b10', 'a14 b01 c04', 'a14 x11 b00'],
                  ['a00 b00 c00', 'a10 b00 c00', 'a00 b01 c00', 'a10 b01 c00'],
                  ['a00 b00 c00 d00', 'a00 b00 c00 d00 x00', 'a01 b00 c00 d00', 'a01 b00 c00 d00 x00'],
                ].map((lists) => [...new Set(formats.map((format) => outcome(lists, format)))].join('/')).join();""")
            .asString();

    assertThat(outcomes).doesNotContain("wrong").endsWith(",clean,clean");
  }

  @Test
  void conflictShowsTheCurrentDraft() throws Exception {
    edit("/drafts/lagging", "old", "first");
    put("/drafts/lagging", "theirs");
    awaitText(".conflict .yours", "first");

    typeValue("second");

    assertThat(browser.text("document.querySelector('.conflict .yours').textContent"))
        .contains("second");
    captureAndCheckLayout("conflict");
  }

  @Test
  void editFromRevisionKeepsTheDraft() throws Exception {
    send(post("/txn", "{\"then\":[{\"put\":\"drafted\",\"value\":\"old\"}]}"));
    open("#etcd?key=drafted");
    browser.click("#key-history summary");
    browser.click("#key-edit");
    typeValue("my draft");

    browser.click("#key-history details button");

    assertThat(editorText()).isEqualTo("my draft");
    captureAndCheckLayout("replace-draft");
    browser.click("#key-replace-draft");
    browser.await("document.querySelector('code-editor').value === 'old'");
  }

  @Test
  void keyIsReadOnlyWhileItsSaveAwaitsValidation() throws Exception {
    send(post("/txn", "{\"then\":[{\"put\":\"validated\",\"value\":\"old\"}]}"));
    open("#etcd?key=validated");
    browser.run(
        """
        const realFetch = window.fetch;
        const elected = new Promise((resolve) => { window.elect = resolve; });
        window.fetch = (target, options) => String(target).includes('rules/validate')
          ? elected.then(() => realFetch(target, options)) : realFetch(target, options);""");
    browser.click("#key-edit");
    typeValue("saved");

    browser.click("#key-save");
    browser.run("document.querySelector('code-editor').focus();");
    browser.type(" and lost");

    assertThat(editorText()).isEqualTo("saved");
    browser.run("window.elect();");
    awaitText("#notices", "Saved");
  }

  @Test
  void queryOutlastsAnotherPage() {
    open("#query");
    type("#sql", "SELECT unfinished FROM");

    browser.click(".page-links [data-page=locks]");
    browser.await("!document.querySelector('#sql')");
    browser.click(".page-links [data-page=query]");

    assertThat(browser.text("document.querySelector('#sql').value"))
        .isEqualTo("SELECT unfinished FROM");
  }

  @Test
  void rulesOutlastEscape() {
    open("#rules");
    String add =
        "[...document.querySelectorAll('#page button')].find((each) => each.textContent === 'Add rules' && !each.hidden)";
    browser.await(add + ".click() ?? true");
    type("[name=schema]", "{\"type\":\"object\"}");

    browser.run("document.querySelector('dialog').close();");
    browser.await("!document.querySelector('dialog')");
    browser.await(add + ".click() ?? true");

    assertThat(browser.text("document.querySelector('[name=schema]').value")).contains("object");
  }

  @Test
  void contentTypeThatCannotBeSentIsNamed() throws Exception {
    edit("/drafts/typed", "old", "new");
    type("#draft-type", "文本");

    browser.click("#save");

    assertThat(browser.text("document.querySelector('.editor > " + PROBLEM + "').textContent"))
        .contains("Content-Type “文本”", "Nothing was written");
  }

  @Test
  void saveWhoseResponseIsLostIsNoConflict() throws Exception {
    edit("/drafts/lost", "old", "new");
    browser.run(
        """
        const realFetch = window.fetch;
        window.fetch = (target, options) => realFetch(target, options)
          .then((response) => options?.method === 'PUT' ? Promise.reject(new TypeError('lost')) : response);""");

    browser.click("#save");

    assertThat(
            browser.text(
                "document.querySelector('.editor > " + PROBLEM + ", .notice').textContent"))
        .isEqualTo("Saved /drafts/lost");
  }

  @Test
  void previewHasTheColoursOfTheHistory() throws Exception {
    put("/drafts/colours", "one");
    edit("/drafts/colours", "two", "three");
    browser.click(".timeline summary");
    browser.click(".timeline .change-end button");
    browser.await("document.querySelector('.timeline .differs')");

    String colours =
        "[...document.querySelectorAll('%s .differs')].map((line) => getComputedStyle(line).backgroundColor)";

    assertThat(browser.text(colours.replace("%s", ".editor")))
        .isEqualTo(browser.text(colours.replace("%s", ".timeline")));
  }

  @Test
  void lineNumbersAreLevelWithTheirLines() throws Exception {
    edit("/drafts/numbered", "old", "a\nb");
    browser.await("document.querySelectorAll('.ace_gutter-cell').length === 2");

    String tops =
        "['.ace_gutter-cell', '.ace_line'].map((name) => document.querySelector(name).getBoundingClientRect().top)";

    assertThat(browser.text(tops + ".reduce((number, line) => Math.round(number - line))"))
        .isEqualTo("0");
  }

  @Test
  void valueWithLeadingHyphenFollowsTheEndOfOptions() throws Exception {
    put("/drafts/hyphen", "");
    select("/drafts/hyphen");
    browser.click("#create");
    type("#new-name", "flags");
    browser.click("#new-sequential");

    type("#new-value", "-Xmx1g");

    assertThat(browser.text("document.querySelector('dialog .preview').textContent"))
        .isEqualTo("quorate create --sequential -- /drafts/hyphen/flags -Xmx1g");
  }
}
