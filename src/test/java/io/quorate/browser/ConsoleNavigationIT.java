package io.quorate.browser;

import static org.assertj.core.api.Assertions.assertThat;

import java.net.http.HttpRequest;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Tests that the console shows what its address, a link or a search names. */
@Tag("campaign")
class ConsoleNavigationIT extends ConsoleTestBase {
  @Test
  void servicesPageFollowsItsAddress() throws Exception {
    for (String service : new String[] {"routed-a", "routed-b"}) {
      var instance = HttpRequest.BodyPublishers.ofString("{\"port\":80}");
      send(post("/services/" + service + "/one", "").PUT(instance));
    }
    String heading = "document.querySelector('#service-instances h2').textContent";
    open("#services?routed-a");
    browser.await(heading + " === 'Instances of routed-a'");
    browser.run(
        "[...document.querySelectorAll('#service-list button')]"
            + ".find((button) => button.textContent === 'routed-b').click();");
    browser.await(heading + " === 'Instances of routed-b'");

    browser.run("location.hash = '#services?routed-a';");

    browser.await(heading + " === 'Instances of routed-a'");
  }

  @Test
  void queryPageFollowsItsAddress() {
    open("#query?SELECT%2011");
    browser.await("document.querySelector('#result td').textContent === '11'");

    browser.run("location.hash = '#query?SELECT%2022';");

    browser.await("document.querySelector('#result td').textContent === '22'");
  }

  @Test
  void enterWaitsForTheSearchResults() throws Exception {
    put("/sought/awaited-name", "");
    openRoot();

    searchAndPressEnter("awaited-name");

    browser.await("location.hash === '#/sought/awaited-name'");
  }

  @Test
  void nameOfOneCharacterIsFound() throws Exception {
    put("/sought/%E5%BA%93", "");
    openRoot();

    searchAndPressEnter("库");

    browser.await("document.querySelector('#node').dataset.path === '/sought/库'");
  }

  @Test
  void eventsOfTheRootIncludeDeepChanges() throws Exception {
    put("/rooted/deep/leaf", "1");
    openRoot();

    put("/rooted/deep/leaf", "2");

    browser.await("document.querySelector('#feed .changed[data-path=\"/rooted/deep/leaf\"]')");
  }

  @Test
  void linkOpensTheZnodeOnAPhone() {
    browser.setViewport(390, 844, true, false);
    open("#query?SELECT%20'/shop/colour'%20AS%20path");

    browser.click("#result .path");
    browser.await("document.querySelector('#node .value').checkVisibility()");
    browser.click(".page-links [data-page=tree]");

    browser.await("document.querySelector('#tree').checkVisibility()");
  }

  @Test
  void subtreeMenuFitsAPhone() {
    browser.setViewport(390, 844, true, false);
    open("#/shop/colour");

    browser.click("#more");

    String right = "document.querySelector('.menu > div').getBoundingClientRect().right";
    assertThat(browser.run("return " + right + ";").asDouble()).isBetween(100.0, 390.0);
    captureAndCheckLayout("menu");
  }

  private static void openRoot() {
    open("#/");
    browser.await("document.querySelector('#node .folder')");
  }

  private static void searchAndPressEnter(String text) {
    browser.run(
        """
        const field = document.querySelector('#path');
        field.value = '%s';
        field.dispatchEvent(new Event('input'));
        field.form.requestSubmit();"""
            .formatted(text));
  }
}
