package io.quorate.protocol.http.handler;

import io.quorate.protocol.http.exchange.GainSchemas;
import io.quorate.protocol.http.exchange.Problem;
import io.quorate.protocol.http.exchange.RequestTarget;
import io.quorate.server.access.GainReport;
import io.quorate.server.access.GainReport.Gain;
import io.quorate.server.access.GainReport.Kind;
import io.quorate.server.access.GainReport.Loss;
import io.quorate.server.access.GainReport.Protection;
import io.quorate.server.access.PermittedGains;
import io.quorate.state.tree.ZPath;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * Holds a {@link GainReport} against a request's {@code allow-wider-access}. It is the only source
 * of 409 {@code WIDERACCESS}. Immutable.
 */
public final class WiderAccessDecision {
  /** The query parameter that permits gains. */
  public static final String PARAMETER = "allow-wider-access";

  private final PermittedGains permitted;

  private WiderAccessDecision(PermittedGains permitted) {
    this.permitted = permitted;
  }

  /**
   * @throws Problem 400 if the parameter is malformed, or empty as from an unset variable
   */
  public static WiderAccessDecision of(RequestTarget target) {
    String text = target.parameter(PARAMETER);
    try {
      return new WiderAccessDecision(
          text == null ? PermittedGains.NONE : PermittedGains.parse(text));
    } catch (IllegalArgumentException e) {
      throw Problem.badArguments(
          "\"%s\" must be true, false or a list such as group:ops,digest:web; %s"
              .formatted(PARAMETER, e.getMessage()));
    }
  }

  /**
   * Returns the gains for the response to an idempotent retry. They are not stored, so they are
   * known only if the request permitted none; otherwise null.
   */
  public GainSchemas.@Nullable Gains gainsOfReplay() {
    return permitted.equals(PermittedGains.NONE) ? GainSchemas.document(GainReport.NONE) : null;
  }

  public boolean permitsAll() {
    return permitted.permitsAll();
  }

  /**
   * @param root the subtree of the request, which has any old values in {@code report}
   * @param prevention how to keep current values restricted, as an imperative clause. It is
   *     replaced if a policy at the destination is the cause
   * @throws Problem 409 unless the request permits all of {@code report}
   */
  public void require(GainReport report, ZPath root, String prevention) {
    if (!permitted.permits(report)) {
      throw rejection(report, String.join(", and ", remedies(report, root, prevention)));
    }
  }

  /** Like {@link #require}, but returns the error, with {@code remedy} as its only advice. */
  public Optional<Problem> findRejection(GainReport report, String remedy) {
    return permitted.permits(report) ? Optional.empty() : Optional.of(rejection(report, remedy));
  }

  /** No parameter of this class permits that, because the caller must choose. */
  static Problem keptAccess(ZPath folder) {
    return new Problem(
            409,
            "WIDERACCESS",
            "a client that loses read or write on "
                + folder
                + " would keep it on a znode below; pass recursive=true to restrict those too, or"
                + " recursive=false to change only this znode. A policy covers a whole subtree,"
                + " and is the better tool")
        .with("path", folder.toString());
  }

  private Problem rejection(GainReport report, String remedy) {
    String detail =
        "%s; %s, or pass %s=true".formatted(String.join("; ", findings(report)), remedy, PARAMETER);
    return new Problem(409, "WIDERACCESS", detail).with("gains", GainSchemas.document(report));
  }

  private List<String> findings(GainReport report) {
    List<Gain> denied = report.gains().stream().filter(gain -> !permitted.permits(gain)).toList();
    var findings = new ArrayList<String>();
    for (Gain gain : denied.stream().limit(GainTexts.MAX_GAINS).toList()) {
      String who = GainTexts.clients(gain, "a client with ");
      String values = GainTexts.values(gain);
      findings.add(who + " would gain read access" + (values.isEmpty() ? "" : " to " + values));
    }
    if (report.hasUnlisted() || denied.size() > GainTexts.MAX_GAINS) {
      findings.add("clients that are not listed would gain read access");
    }
    if (report.unmasked() > 0) {
      findings.add(GainTexts.count(report.unmasked(), "secret value") + " would be unmasked");
    }
    report.losses().stream()
        .filter(loss -> !permitted.permits(loss))
        .limit(GainTexts.MAX_GAINS)
        .forEach(loss -> findings.add(GainTexts.loss(loss)));
    if (!report.isComplete()) {
      findings.add("not all values could be checked for new readers");
    }
    return findings;
  }

  private static List<String> remedies(GainReport report, ZPath root, String prevention) {
    var remedies = new ArrayList<String>();
    List<Protection> lost = report.losses().stream().map(Loss::protection).toList();
    if (report.isGrantedByPolicy()) {
      remedies.add("first narrow the policy that applies at the destination");
    } else if (report.exposed().contains(Kind.ZNODE)
        || report.exposed().contains(Kind.KEY)
        || lost.contains(Protection.POLICY)) {
      remedies.add(prevention);
    }
    if (lost.contains(Protection.FORMAT) || lost.contains(Protection.SCHEMA)) {
      remedies.add("first set the same rules at the destination");
    }
    if (report.exposed().contains(Kind.OLD_ZNODE)) {
      remedies.add("have an operator erase the old values with " + GainTexts.purgeCommand(root));
    }
    if (report.unmasked() > 0) {
      remedies.add("first mark the destination as secret with a rule");
    }
    if (!report.isComplete()) {
      remedies.add("change smaller subtrees separately");
    }
    return remedies;
  }
}
