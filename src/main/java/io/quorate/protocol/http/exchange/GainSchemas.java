package io.quorate.protocol.http.exchange;

import io.quorate.server.access.GainReport;
import io.quorate.state.tree.Acl;
import io.quorate.state.tree.Identity;
import io.swagger.v3.oas.annotations.media.Schema;
import java.util.List;
import java.util.Locale;
import org.jspecify.annotations.Nullable;

/** The JSON form of a {@link GainReport}. */
public final class GainSchemas {
  public static final String REQUEST_FIELD = "Has no effect: the response always has \"gains\".";

  public static final String RESPONSE_FIELD =
      "The clients that gain read access. Absent in the response to an idempotent retry that"
          + " allows wider access.";

  private GainSchemas() {}

  @Schema(name = "ReadGain")
  public record Gain(
      @Schema(description = "A client gains access if it has all of these. Digests are masked.")
          List<String> who,
      int znodes,
      @Schema(description = "Number of replaced or deleted values.") int oldValues) {}

  @Schema(name = "LostProtection")
  public record Loss(
      @Schema(description = "Where the policy or rule is set.") String path,
      @Schema(allowableValues = {"policy", "format", "schema"}) String lost,
      @Schema(
              description =
                  "The identity that gains perms; absent for a rule, and if it is not listed.")
          @Nullable String who,
      @Nullable List<String> perms) {}

  @Schema(name = "ReadGains")
  public record Gains(
      List<Gain> clients,
      @Schema(
              description =
                  "Whether further gains are hidden from the caller, or too many to list.")
          boolean unlisted,
      @Schema(description = "Whether a value that a policy restricts becomes readable by everyone.")
          boolean publishes,
      @Schema(description = "False if not all values could be checked.") boolean complete,
      @Schema(description = "Number of secret values that no rule masks at their new path.")
          int unmasked,
      @Schema(
              description =
                  "The policies, formats and schemas that a move leaves behind; absent if none.")
          @Nullable List<Loss> unprotected) {}

  public static Gains document(GainReport report) {
    return new Gains(
        report.gains().stream()
            .map(gain -> new Gain(names(gain.identities()), gain.znodes(), gain.oldValues()))
            .toList(),
        report.hasUnlisted(),
        report.publishes(),
        report.isComplete(),
        report.unmasked(),
        report.losses().isEmpty()
            ? null
            : report.losses().stream().map(GainSchemas::document).toList());
  }

  public static Loss document(GainReport.Loss loss) {
    Identity who = loss.who();
    return new Loss(
        loss.path().toString(),
        loss.protection().name().toLowerCase(Locale.ROOT),
        who == null ? null : names(List.of(who)).getFirst(),
        who == null ? null : Json.permissions(loss.permissions()));
  }

  /** Formats identities as {@code scheme:id}, with digests masked. */
  public static List<String> names(List<Identity> identities) {
    var acl =
        new Acl(
            identities.stream().map(each -> new Acl.Entry(0, each.scheme(), each.id())).toList());
    return acl.withoutHashes().entries().stream()
        .map(entry -> entry.scheme() + ":" + entry.id())
        .toList();
  }
}
