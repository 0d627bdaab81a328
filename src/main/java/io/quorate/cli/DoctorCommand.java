package io.quorate.cli;

import io.quorate.cli.client.CliException;
import io.quorate.cli.client.Printer.Colour;
import java.util.Map;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/**
 * The {@code doctor} command: prints the results of {@link Doctor}. Exits with status 1 if there is
 * a finding, or a check was skipped.
 */
@Command(
    name = "doctor",
    description = {
      "Check a cluster for problems and suggest remedies.",
      "For full coverage, run it as an operator and list all members in --server."
    })
final class DoctorCommand extends CliCommand implements Doctor.Listener {
  @Option(names = "--production", description = "Also check the production checklist.")
  boolean isProduction;

  private int findings;
  private int skipped;

  @Override
  public Integer call() {
    new Doctor(client(), isProduction ? Doctor.Scope.PRODUCTION : Doctor.Scope.DEFAULT, this).run();
    if (findings == 0) {
      print(
          Map.of("findings", 0, "skipped", skipped),
          "no problems found" + (skipped == 0 ? "" : ", but some checks were skipped"));
    }
    return findings == 0 && skipped == 0 ? Cli.EXIT_OK : CliException.EXIT_FAILED;
  }

  @Override
  public void onFinding(String finding, String remedy) {
    findings++;
    print(
        Map.of("finding", finding, "remedy", remedy),
        printer().coloured(Colour.REMOVED, "! ") + finding + ": " + remedy);
  }

  @Override
  public void onWarning(String text) {
    warn(text);
  }

  @Override
  public void onSkipped(String text) {
    skipped++;
    warn(text);
  }

  @Override
  public void onStatus(Map<String, Object> document, String text) {
    print(document, text);
  }
}
