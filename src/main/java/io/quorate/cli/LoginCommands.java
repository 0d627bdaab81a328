package io.quorate.cli;

import io.quorate.cli.client.CliClient;
import io.quorate.cli.client.CliClient.Request;
import io.quorate.cli.client.CliClient.Response;
import io.quorate.cli.client.CliException;
import io.quorate.cli.client.ConnectionSettings;
import io.quorate.cli.client.TokenSource;
import io.quorate.cli.login.BrowserFlow;
import io.quorate.cli.login.DeviceFlow;
import io.quorate.cli.login.Grant;
import io.quorate.cli.login.LoginStore;
import io.quorate.cli.login.Provider;
import java.io.IOException;
import java.net.URI;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Collectors;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import tools.jackson.databind.JsonNode;

/** The {@code login} and {@code logout} commands. */
final class LoginCommands {
  private LoginCommands() {}

  @Command(
      name = "login",
      description = {
        "Sign in with the cluster's OpenID Connect provider.",
        "Later commands for the same servers use and refresh the stored token."
      })
  static final class Login extends CliCommand {
    @Option(
        names = "--device",
        description = "Print a code to confirm on another device, instead of opening a browser.")
    boolean usesDevice;

    @Option(
        names = "--port",
        paramLabel = "PORT",
        description =
            "Local port for the browser's redirect, if the provider requires a registered one (default: any free port).")
    int port;

    @Override
    public Integer call() throws InterruptedException {
      ConnectionSettings settings = cli.connectionSettings();
      Grant grant = signIn(new CliClient(settings.withTokens(Optional.empty())));
      var tokens = new TokenSource(grant::access, System::currentTimeMillis);
      JsonNode identity = identify(new CliClient(settings.withTokens(Optional.of(tokens))));
      LoginStore.ofUser().put(settings.servers(), grant);
      String groups = names(identity, "group:");
      print(
          identity,
          "signed in as "
              + names(identity, "jwt:")
              + (groups.isEmpty() ? "; no groups" : "; groups: " + groups));
      if (grant.hasGroupOverage()) {
        warn(
            "the provider omitted your groups from the token, because you have too many (group"
                + " overage); let it send only the groups that are assigned to the application");
      }
      if (grant.refreshToken() == null) {
        warn(
            "the provider issued no refresh token, so the sign-in expires with the token;"
                + " check quorate.login.scopes and the client's grant types");
      }
      if (settings.hasCredentials()) {
        warn(
            "a configured user or token overrides this sign-in; remove it from the environment"
                + " or ~/.config/quorate/config");
      }
      return Cli.EXIT_OK;
    }

    private Grant signIn(CliClient anonymous) throws InterruptedException {
      Response response = anonymous.sendUnchecked(Request.of("GET", "/login"));
      if (response.status() == 404) {
        throw CliException.failed(
            "the server has no sign-in; set quorate.login.client-id on the members");
      }
      JsonNode login = response.requireSuccess().json();
      Provider provider =
          Provider.discover(login.path("issuer").asString(""), login.path("clientId").asString(""));
      List<String> scopes = login.path("scopes").valueStream().map(JsonNode::asString).toList();
      return usesDevice
          ? DeviceFlow.signIn(provider, scopes, this::warn)
          : new BrowserFlow(provider, port).signIn(scopes, this::openBrowser);
    }

    private void openBrowser(URI url) {
      warn("to sign in, open " + url);
      String system = System.getProperty("os.name", "");
      String browser = System.getenv().getOrDefault("BROWSER", "");
      var command = new ArrayList<String>();
      if (!browser.isEmpty()) {
        command.add(browser);
      } else if (system.startsWith("Windows")) {
        command.addAll(List.of("rundll32", "url.dll,FileProtocolHandler"));
      } else {
        command.add(system.startsWith("Mac") ? "open" : "xdg-open");
      }
      command.add(url.toString());
      try {
        new ProcessBuilder(command)
            .redirectErrorStream(true)
            .redirectOutput(ProcessBuilder.Redirect.DISCARD)
            .start();
      } catch (IOException e) {
        warn("cannot start a browser; open the URL on this machine, or use --device");
      }
    }

    private static JsonNode identify(CliClient signedIn) {
      Response response = signedIn.sendUnchecked(Request.of("GET", "/identity?consistency=local"));
      if (response.status() == 401) {
        throw CliException.failed(
            response.json().path("detail").asString("")
                + "; the provider must issue JWT access tokens with the members' issuer and audience");
      }
      return response.requireSuccess().json();
    }

    private static String names(JsonNode identity, String scheme) {
      return identity
          .path("identities")
          .valueStream()
          .map(JsonNode::asString)
          .filter(name -> name.startsWith(scheme))
          .map(name -> name.substring(scheme.length()))
          .collect(Collectors.joining(", "));
    }
  }

  @Command(name = "logout", description = "Delete and revoke the tokens that login stored.")
  static final class Logout extends CliCommand {
    @Override
    public Integer call() {
      List<Grant> grants = LoginStore.ofUser().remove(cli.connectionSettings().servers());
      boolean hasFailed = false;
      for (Grant grant : grants) {
        try {
          if (grant.refreshToken() != null) {
            revoke(Provider.discover(grant.issuer(), grant.clientId()), grant.refreshToken());
          }
        } catch (CliException e) {
          hasFailed = true;
          warn("the refresh token is deleted here, but was not revoked: " + e.getMessage());
        }
      }
      print(
          Map.of("signedOut", !grants.isEmpty()),
          grants.isEmpty() ? "not signed in to this server" : "signed out");
      return hasFailed ? CliException.EXIT_FAILED : Cli.EXIT_OK;
    }

    private void revoke(Provider provider, String refreshToken) {
      if (provider.canRevoke()) {
        provider.revoke(refreshToken);
      } else {
        warn("the refresh token is deleted here; the provider has no revocation endpoint");
      }
    }
  }
}
