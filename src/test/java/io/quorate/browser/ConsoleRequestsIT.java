package io.quorate.browser;

import static org.assertj.core.api.Assertions.assertThat;

import java.net.http.HttpRequest;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests the console's requests to a member or a provider whose responses are stubbed. */
@Tag("campaign")
class ConsoleRequestsIT extends ConsoleTestBase {
  /** The stub is a partitioned member whose state is that of {@code lagging}. */
  @Test
  void readWithoutQuorumIsNeverOlderThanAnEarlierRead() throws Exception {
    String lagging =
        send(request("/bound?parents=true").PUT(HttpRequest.BodyPublishers.ofString("old")))
            .headers()
            .firstValue("Quorate-Zxid")
            .orElseThrow();
    put("/bound", "new");
    browser.open(member.uri("/#query"));

    String results =
        browser
            .run(
                """
                const { Client } = await import('./console/client.js');
                const [fresh, used] = [await Client.begin(), await Client.begin()];
                const read = (client) => client.read('znodes/bound?view=node')
                  .then(({ document }) => document.data, ({ status }) => status);
                const before = await read(used);
                const realFetch = window.fetch;
                window.fetch = (target, options) => {
                  const lagging = '%s';
                  const { pathname, searchParams } = new URL(target);
                  const bound = searchParams.get('consistency') === 'session' && new Headers(options.headers).get('Quorate-Min-Zxid');
                  return pathname !== '/znodes/bound' ? realFetch(target, options)
                    : searchParams.has('consistency') && BigInt(bound ?? 0) <= BigInt(lagging) ? realFetch(`${target}&at=${lagging}`, options)
                      : Promise.resolve(Response.json({ code: 'CONNECTIONLOSS', outcome: 'not-applied' }, { status: 503 }));
                };
                return [before, await read(used), await read(fresh)].join(' ');"""
                    .formatted(lagging))
            .asString();

    assertThat(results).isEqualTo("new 503 old");
  }

  /** Entra ID requires the scope; a provider that granted less than was requested rejects it. */
  @ParameterizedTest
  @CsvSource({"openid api://quorate/use,invalid_request", "null,invalid_scope"})
  void refreshSendsTheScopeUnlessTheProviderRejectsIt(String acceptedScope, String error) {
    open("#query");

    String token =
        browser
            .run(
                """
                const { Provider } = await import('./console/provider.js');
                const issuer = `${location.origin}/provider`;
                const realFetch = window.fetch;
                window.fetch = async (url, options) => !String(url).startsWith(issuer) ? realFetch(url, options)
                  : !options.body ? Response.json({ issuer, token_endpoint: `${issuer}/token` })
                    : String(options.body.get('scope')) === '%s' ? Response.json({ access_token: 'fresh', token_type: 'Bearer' })
                      : Response.json({ error: '%s' }, { status: 400 });
                const provider = new Provider({ issuer, clientId: 'quorate', scopes: ['openid', 'api://quorate/use'] });
                return (await provider.refresh('refresh token')).accessToken;"""
                    .formatted(acceptedScope, error))
            .asString();

    assertThat(token).isEqualTo("fresh");
  }
}
