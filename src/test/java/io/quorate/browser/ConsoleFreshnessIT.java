package io.quorate.browser;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Tests that the console marks content that is not current, on every page. */
@Tag("campaign")
class ConsoleFreshnessIT extends ConsoleTestBase {
  private static final String MARK =
      "getComputedStyle(document.querySelector('#page h1'), '::after').content";

  @Test
  void pageOfAFrozenMemberIsMarkedUntilItResponds() {
    open("#/shop");
    browser.await("document.querySelector('#connection').textContent === 'live'");
    browser.run("location.hash = '#overview';");
    browser.await("document.querySelector('#health h1')");

    member.pause();
    try {
      browser.await(MARK + ".includes('last known')");
      assertThat(browser.text("getComputedStyle(document.querySelector('#page')).filter"))
          .isEqualTo("grayscale(1)");
      assertThat(browser.text("document.querySelector('#other-members').innerText"))
          .startsWith("This member is not responding. Showing the last known state, from ");
      assertThat(browser.text("document.querySelector('#connection').dataset.state"))
          .isEqualTo("lost");
      captureAndCheckLayout("frozen");

      browser.run("location.hash = '#/team/notes';");
      browser.await("document.querySelector('#node').innerText.includes('Loading…')");
      browser.run("location.hash = '#cluster';");
    } finally {
      member.resume();
    }

    browser.await("document.querySelector('#cluster-members td') && " + MARK + " === 'none'");
    assertThat(browser.text("document.querySelector('#other-members').hidden")).isEqualTo("true");
  }

  @Test
  void pagesShowTheLocalStateUntilTheQuorumIsBack() {
    open("#/team/notes");
    browser.await("document.querySelector('.value')");
    browser.run(
        """
        const realFetch = window.fetch;
        window.fetch = (target, options) => {
          const { pathname, searchParams } = new URL(target, document.baseURI);
          const isLocal = searchParams.has('consistency') || /^\\/(cluster$|actuator)/.test(pathname);
          return isLocal || window.hasQuorum ? realFetch(target, options)
            : Promise.resolve(Response.json({ code: 'CONNECTIONLOSS', outcome: 'not-applied' }, { status: 503 }));
        };""");

    browser.run("location.hash = '#cluster';");
    browser.await("document.querySelector('#settings td') && document.querySelector('#backup')");
    assertThat(browser.text(MARK)).contains("may be stale");
    captureAndCheckLayout("local-state");
    browser.run("location.hash = '#rules';");
    browser.await("document.querySelector('#rule-sets > :is(.rule-set, .quiet)')");
    browser.run("location.hash = '#/shop';");
    browser.await("document.querySelector('.folder a[title=\"/shop/colour\"]')");
    browser.run("location.hash = '#query?SELECT 1';");
    browser.await("document.querySelector('#result td')");
    assertThat(browser.text("document.querySelector('#stale').hidden")).isEqualTo("false");

    browser.run("window.hasQuorum = true;");

    browser.await("document.querySelector('#stale').hidden && " + MARK + " === 'none'");
  }
}
