package io.quorate.browser;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests that a page says so if the member has truncated a listing. */
@Tag("campaign")
class ConsoleTruncationIT extends ConsoleTestBase {
  /** The response is altered, because 10,000 znodes would displace the shared member's history. */
  @ParameterizedTest
  @CsvSource({
    "locks, locks, truncated, lock holders and waiters",
    "locks, groups, truncated, group members",
    "locks, queues, truncated, queues",
    "overview, locks, truncated, lock holders and waiters",
    "sessions, groups, truncated, 'lock holders, waiters or group members'",
    "sessions, sessions, next, sessions"
  })
  void truncatedListingHasANote(String page, String resource, String field, String items) {
    open("#cluster");
    browser.await("document.querySelector('#page h1')");

    browser.run(
        """
        const realFetch = window.fetch;
        window.fetch = async (target, options) => {
          const response = await realFetch(target, options);
          return String(target).includes('%s?')
            ? new Response(JSON.stringify({ ...await response.json(), %s: true }), { headers: response.headers })
            : response;
        };
        location.hash = '#%s';"""
            .formatted(resource, field, page));

    String notes =
        "[...document.querySelectorAll('#page .more')].map((note) => note.textContent)"
            + ".filter((text) => text.startsWith('Incomplete')).join()";
    browser.await(notes);
    assertThat(browser.text(notes))
        .isEqualTo("Incomplete: a member lists only the first 10,000 " + items + ".");
  }
}
